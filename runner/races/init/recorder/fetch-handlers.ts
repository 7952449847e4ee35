/**
 * Watches tests that call a fetch handler without a server. No event tells of such a call. It begins when code first looks into a `Request`, and
 * has its result when a promise in the same asynchronous context resolves to a `Response`, which reads its `then`.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { BODY_BYTES_MAX } from '../journal.js';
import type { Progress, Recorder } from './recorder.js';

const MEMBERS = ['url', 'method', 'headers', 'body', 'json', 'text', 'formData', 'arrayBuffer'];
/** Middleware may replace a response, and the first one may come from a mock of `fetch`. */
const REPLACED_MS_MAX = 500;
/** A handler that throws never responds. */
const UNANSWERED_MS_MAX = 10_000;
/** Tests fake the timers, including those of the module. */
const timers = { setTimeout, clearTimeout };

interface Call {
  readonly progress: Progress;
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly chunks: Uint8Array[];
  readonly responses: Set<Response>;
  timer?: NodeJS.Timeout;
}

async function copyBody(request: Request, { chunks, progress }: Call): Promise<void> {
  let bytes = 0;
  for await (const chunk of (request.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) {
      progress.problem = `its body has more than ${BODY_BYTES_MAX / 1e6} MB`;
      return;
    }
    chunks.push(chunk);
  }
}

export class FetchHandlers {
  readonly #recorder: Recorder;
  readonly #context = new AsyncLocalStorage<Call>();
  readonly #seen = new WeakSet<Request>();
  readonly #open = new Set<Call>();
  /** An adapter may replace the global by a subclass. */
  readonly #responses: object = Response.prototype;

  constructor(recorder: Recorder) {
    this.#recorder = recorder;
    const onUse = (request: Request): void => this.#onUse(request);
    for (const name of MEMBERS) {
      const descriptor = Object.getOwnPropertyDescriptor(Request.prototype, name) ?? {};
      const part = 'get' in descriptor ? 'get' : 'value';
      const original = Reflect.get(descriptor, part) as (this: Request) => unknown;
      const watched = new Proxy(original, {
        apply(target, request: Request, args): unknown {
          onUse(request);
          return Reflect.apply(target, request, args);
        },
      });
      Object.defineProperty(Request.prototype, name, { ...descriptor, [part]: watched });
    }
  }

  /** A `Request` that has used no database until a server gets a request was that of a client. */
  onServerRequest(): void {
    for (const call of this.#open) if (call.responses.size > 0 || call.progress.databases.size === 0) this.#close(call);
  }

  #onUse(request: Request): void {
    if (this.#seen.has(request)) return;
    try {
      this.#seen.add(request);
      this.#begin(request);
    } catch {
      // Its body is in use, or it only inherits from `Request`.
    }
  }

  #begin(request: Request): void {
    const url = new URL(request.url);
    const outer = this.#context.getStore();
    const isOfServer = this.#recorder.open.size > this.#open.size;
    const isOutgoing = outer !== undefined && this.#open.has(outer) && outer.responses.size === 0 && outer.url.host !== url.host;
    if (isOfServer || isOutgoing) return;
    const copy = request.clone();
    this.#seen.add(copy);
    for (const call of this.#open) if (call.responses.size > 0) this.#close(call);

    const headers = Object.fromEntries(request.headers);
    const call: Call = { progress: this.#recorder.begin(), method: request.method, url, headers, chunks: [], responses: new Set() };
    copyBody(copy, call).catch(() => (call.progress.problem = 'its body could not be read'));
    this.#open.add(call);
    this.#closeAfter(call, UNANSWERED_MS_MAX);
    this.#context.enterWith(call);
    const onResponse = (response: Response): void => this.#onResponse(response);
    // oxlint-disable-next-line unicorn/no-thenable -- its value stays undefined
    Object.defineProperty(this.#responses, 'then', {
      configurable: true,
      get(this: Response): undefined {
        onResponse(this);
        return undefined;
      },
    });
  }

  #onResponse(response: Response): void {
    const call = this.#context.getStore();
    if (call === undefined || !this.#open.has(call) || call.responses.has(response)) return;
    try {
      // Only the result of `fetch` has a URL. A subclass may build its body when it is asked for one.
      if (Object.getPrototypeOf(response) === this.#responses && response.url !== '') return;
      const { progress, method, url, headers, chunks } = call;
      const body = Buffer.concat(chunks).toString('base64');
      this.#recorder.end(progress, { method, url: url.pathname + url.search, headers, body, status: response.status });
      call.responses.add(response);
      this.#closeAfter(call, REPLACED_MS_MAX);
    } catch {
      // It only inherits from `Response`.
    }
  }

  #closeAfter(call: Call, ms: number): void {
    timers.clearTimeout(call.timer);
    call.timer = timers.setTimeout(() => this.#close(call), ms).unref();
  }

  #close(call: Call): void {
    timers.clearTimeout(call.timer);
    this.#open.delete(call);
    this.#recorder.open.delete(call.progress);
    if (this.#open.size === 0) Reflect.deleteProperty(this.#responses, 'then');
  }
}
