/** Watches the requests that servers of this thread get, and those of `fastify.inject` and fetch handlers, which need no server. None is delayed. */
import { subscribe } from 'node:diagnostics_channel';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { BODY_BYTES_MAX } from '../journal.js';
import { FetchHandlers } from './fetch-handlers.js';
import type { Recorder } from './recorder.js';

interface FastifyRequest {
  readonly raw: IncomingMessage;
  readonly routeOptions?: { readonly url?: string };
}
interface Fastify {
  addHook(name: 'onRequest', hook: (request: FastifyRequest, reply: { readonly raw: ServerResponse }, done: () => void) => void): void;
}

const REPLY_LENGTH_MAX = 20_000;

const routes = new WeakMap<IncomingMessage, string | undefined>();

function onAssignment<Value>(target: object, name: string, listener: (value: Value | undefined) => void): void {
  let current: Value | undefined;
  const set = (value: Value | undefined): void => {
    current = value;
    // As an ordinary property is, once it exists.
    Object.defineProperty(target, name, { enumerable: true });
    listener(value);
  };
  Object.defineProperty(target, name, { configurable: true, get: () => current, set });
}

/** `route` of Express has only the last part of the pattern, and `baseUrl` has values in place of the parameters. */
function watchExpress(request: IncomingMessage & { readonly baseUrl?: string }): void {
  const parameters = new Map<unknown, string>();
  onAssignment<object>(request, 'params', (params) => {
    for (const [name, value] of Object.entries(params ?? {})) if (typeof value === 'string') parameters.set(value, `:${name}`);
  });
  onAssignment<{ readonly path?: unknown }>(request, 'route', (route) => {
    if (typeof route?.path !== 'string') return;
    const base = (request.baseUrl ?? '').split('/').map((segment) => parameters.get(segment) ?? segment);
    routes.set(request, base.join('/') + route.path);
  });
}

/** Returns a function for the beginning of the body, in which GraphQL reports a failure. */
function watchReply(response: ServerResponse): () => string {
  let reply = '';
  let isNested = false;
  for (const name of ['write', 'end']) {
    // A framework may give the response another prototype later.
    const value = (...args: unknown[]): unknown => {
      const [chunk] = args;
      const isContent = typeof chunk === 'string' || ArrayBuffer.isView(chunk);
      if (isContent && !isNested && reply.length < REPLY_LENGTH_MAX)
        reply += Buffer.from((chunk as string).slice(0, REPLY_LENGTH_MAX)).toString();
      isNested = true;
      try {
        return Reflect.apply(Reflect.get(Object.getPrototypeOf(response) as object, name) as () => unknown, response, args);
      } finally {
        isNested = false;
      }
    };
    if (!Object.hasOwn(response, name)) Object.defineProperty(response, name, { value, configurable: true, writable: true });
  }
  return () => reply;
}

function watch(recorder: Recorder, request: IncomingMessage, response: ServerResponse): void {
  const { method = 'GET', url = '/' } = request;
  const headers = { ...request.headers };
  const progress = recorder.begin();
  const chunks: Buffer[] = [];
  let bytes = 0;
  const push = request.push.bind(request);
  request.push = (chunk: string | Uint8Array | null, encoding) => {
    const copy = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk ?? []);
    bytes += copy.length;
    if (bytes <= BODY_BYTES_MAX) chunks.push(copy);
    else progress.problem = `its body has more than ${BODY_BYTES_MAX / 1e6} MB`;
    return push(chunk, encoding);
  };
  routes.set(request, undefined);
  const replyOf = watchReply(response);
  response.prependOnceListener('close', () => recorder.open.delete(progress));
  response.prependOnceListener('finish', () => {
    recorder.open.delete(progress);
    const body = Buffer.concat(chunks).toString('base64');
    recorder.end(progress, { method, url, route: routes.get(request), headers, body, status: response.statusCode, reply: replyOf() });
  });
}

export function watchRequests(recorder: Recorder): void {
  // Node's flags can turn off `fetch`, or the WebAssembly without which it does not load.
  const handlers = 'Request' in globalThis && 'WebAssembly' in globalThis ? new FetchHandlers(recorder) : undefined;
  subscribe('http.server.request.start', (message) => {
    const { request, response } = message as { readonly request: IncomingMessage; readonly response: ServerResponse };
    handlers?.onServerRequest();
    watch(recorder, request, response);
    watchExpress(request);
  });
  subscribe('fastify.initialization', (message) => {
    (message as { readonly fastify: Fastify }).fastify.addHook('onRequest', (request, reply, done) => {
      if (!routes.has(request.raw)) watch(recorder, request.raw, reply.raw);
      routes.set(request.raw, request.routeOptions?.url);
      done();
    });
  });
}
