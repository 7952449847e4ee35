/** Reads HTTP from what a recorded run sends, so that every client and server has its bodies in a report. A message always begins a write. */
import type { ServerHttp2Stream } from 'node:http2';
import { isSecretName } from '../../../reports/credentials.js';
import { operationBegunBy, withOperation } from '../../../src/core/operations/request-operation.js';
import { MASK } from '../../../src/core/secrets/known-secrets.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { cut } from '../../../src/core/values.js';
import { headOf } from '../../../src/sim/injection/step-labels.js';
import {
  type Direction,
  END_OF_HEAD,
  finalStatusOf,
  type HttpMessage,
  isReadMethod,
  requestLineOf,
  startOfMessage,
} from '../../../src/wire/http.js';
import { WebSocketReader } from '../../../src/wire/websocket.js';
import type { Write } from './call-origins.js';
import { messagesOf, observe } from './observe.js';

/** Bytes of a message that are kept. */
const KEPT_MAX = 8_192;
const BODY_MAX = 120;
/** The body of a response with a status from 500 is the text of an error. */
const ERROR_BODY_MAX = 1_000;

interface Exchange {
  request: string;
  response?: string;
  /** The client's `request` event. */
  readonly asked: TraceEvent | undefined;
  handled?: TraceEvent;
  /** The first `send` event of the response. */
  responded?: TraceEvent;
}

function parsed(
  bytes: string,
  direction: Direction,
  bodyMax = BODY_MAX,
): { readonly headers: Readonly<Record<string, string>>; readonly body: string } {
  const message = startOfMessage(Buffer.from(bytes, 'latin1'), direction);
  const headers = Object.fromEntries([...(message?.headers ?? [])].map(([name, value]) => [name, isSecretName(name) ? MASK : value]));
  const text = message?.body.toString() ?? '';
  if (headers['content-encoding'] !== undefined) return { headers, body: `(${headers['content-encoding']})` };
  if (text.slice(0, BODY_MAX).includes('\0') || text.slice(0, BODY_MAX).includes('\ufffd')) return { headers, body: '(binary)' };
  // The error page of express, without its stack.
  const shown = /<pre>(.*?)(?:<br>|<\/pre>)/.exec(text)?.[1] ?? text;
  return { headers, body: cut(shown.replace(/\s+/g, ' ').trim(), bodyMax) };
}

type Frames = Pick<Write, 'isServer' | 'bytes'> & { readonly event: TraceEvent };

/** With a copy of the bytes, which their receiver may unmask in place. */
const framesOf = (event: TraceEvent, { isServer, bytes }: Omit<Frames, 'event'>): Frames => ({
  event,
  isServer,
  bytes: Uint8Array.from(bytes),
});

function describeMessages(writes: readonly Frames[]): void {
  const ofClient = new WebSocketReader();
  const ofServer = new WebSocketReader();
  for (const { event, isServer, bytes } of writes) {
    const messages = (isServer ? ofServer : ofClient).read(bytes);
    if (messages.length > 0) observe(event, messagesOf(messages));
  }
}

const keyOf = ({ node, body }: TraceEvent): string => `${node} ${Reflect.get(body, 'request')}`;

const hasLine = ({ body }: TraceEvent, { method, path }: Pick<HttpMessage, 'method' | 'path'>): boolean =>
  `${Reflect.get(body, 'body')} `.startsWith(`${method} ${path} `);

/** A client may send the same request to several servers, and may know a server by another name. */
const meantFor = (server: string, same: readonly TraceEvent[]): TraceEvent | undefined =>
  same.find(({ body }) => String(Reflect.get(body, 'to')).split(':')[0] === server) ?? same[0];

export class HttpWire {
  /** By connection, oldest first. */
  readonly #exchanges = new Map<string, Exchange[]>();
  /** `request` events of which nothing has been sent yet. */
  #unsent: TraceEvent[] = [];
  readonly #open = new Map<string, TraceEvent>();
  /** By their `request` events. */
  readonly #answers = new Map<TraceEvent, TraceEvent>();
  /** Exchanges over HTTP/2, written as HTTP/1.1 without headers and bodies. */
  readonly #overHttp2: Exchange[] = [];
  /** Those of them whose response has not been sent. */
  readonly #streams = new Map<Exchange, { readonly connection: string | undefined; readonly stream: ServerHttp2Stream }>();
  /** The writes of each connection that has become a WebSocket. */
  readonly #sockets = new Map<string, Frames[]>();
  /** The `request` events of requests that a trial holds back, by their first write. */
  readonly #held = new Map<Uint8Array, TraceEvent>();
  #lastWrite: Write | undefined;

  asks(event: TraceEvent): void {
    this.#open.set(keyOf(event), event);
    this.#unsent.push(event);
  }

  /** A request has its response, or has failed. */
  ends(event: TraceEvent): void {
    const asked = this.#open.get(keyOf(event));
    this.#open.delete(keyOf(event));
    this.#unsent = this.#unsent.filter((one) => one !== asked);
    if (asked !== undefined && event.body.type === 'answer') this.#answers.set(asked, event);
  }

  /** It takes its event now. Otherwise an equal request that overtakes it would. */
  delays(node: string | undefined, bytes: Uint8Array): void {
    const line = requestLineOf(headOf(bytes, KEPT_MAX));
    const [asked] = line === undefined ? [] : this.#unsent.filter((one) => one.node === node && hasLine(one, line));
    if (asked === undefined) return;
    this.#unsent = this.#unsent.filter((one) => one !== asked);
    this.#held.set(bytes, asked);
  }

  /** The network may split a write into several events. */
  sends(event: TraceEvent, write: Write): void {
    if (write === this.#lastWrite) return;
    this.#lastWrite = write;
    if (this.#sockets.has(write.connection)) return void this.#sockets.get(write.connection)?.push(framesOf(event, write));
    const text = headOf(write.bytes, KEPT_MAX);
    const exchanges = this.#exchanges.get(write.connection) ?? [];
    if (write.isServer && finalStatusOf(text) === '101' && /^upgrade: *websocket/im.test(text)) {
      const bytes = write.bytes.subarray(text.indexOf(END_OF_HEAD) + END_OF_HEAD.length);
      this.#sockets.set(write.connection, [framesOf(event, { isServer: true, bytes })]);
    }
    if (write.isServer) this.#respondsToStreams(event, write);
    if (write.isServer) return this.#responds(event, exchanges, text);
    const line = requestLineOf(text);
    const last = exchanges.at(-1);
    if (line !== undefined) {
      const isSame = (one: TraceEvent): boolean => one.node === event.node && one.incarnation === event.incarnation && hasLine(one, line);
      const held = this.#held.get(write.bytes);
      if (held !== undefined) observe(held, { heldUntil: event.index });
      const asked = held ?? meantFor(String(Reflect.get(event.body, 'to')), this.#unsent.filter(isSame));
      this.#unsent = this.#unsent.filter((one) => one !== asked);
      exchanges.push({ request: text, asked });
      this.#exchanges.set(write.connection, exchanges);
    } else if (last !== undefined && last.response === undefined && last.request.length < KEPT_MAX) last.request += text;
  }

  /** Whether it carries HTTP, and its end is either routine or an event of the client's request. */
  isRoutineEnd(connection: string, isServer: boolean): boolean {
    const exchanges = this.#sockets.has(connection) ? [] : (this.#exchanges.get(connection) ?? []);
    return exchanges.length > 0 && (!isServer || exchanges.every(({ response }) => response !== undefined));
  }

  handles(event: TraceEvent, { connection }: Write): void {
    const exchange = this.#exchanges.get(connection)?.find(({ handled, responded }) => (handled ?? responded) === undefined);
    if (exchange !== undefined) exchange.handled = event;
  }

  handlesStream(handled: TraceEvent, connection: string | undefined, stream: ServerHttp2Stream): void {
    const [from, line] = ['from', 'body'].map((field) => String(Reflect.get(handled.body, field)));
    const same = this.#unsent.filter(({ node, body }) => node === from && Reflect.get(body, 'body') === line);
    const asked = meantFor(handled.node, same);
    this.#unsent = this.#unsent.filter((one) => one !== asked);
    const exchange = { request: `${line} HTTP/1.1\r\n`, asked, handled };
    this.#overHttp2.push(exchange);
    this.#streams.set(exchange, { connection, stream });
  }

  /** Adds to the events of each exchange what was sent in the end. */
  describe(): void {
    for (const writes of this.#sockets.values()) describeMessages(writes);
    for (const { request, response, asked, handled, responded } of [...this.#exchanges.values(), this.#overHttp2].flat()) {
      const { method = '', path = '' } = requestLineOf(request) ?? {};
      const sent = parsed(request, 'REQUEST');
      const status = Number(finalStatusOf(response ?? ''));
      const received = parsed(response ?? '', 'RESPONSE', status >= 500 ? ERROR_BODY_MAX : BODY_MAX);
      const operation = operationBegunBy(request)?.name;
      const texts = {
        request: `${withOperation(`${method} ${path}`, operation)} ${sent.body}`.trim(),
        operation,
        ...(response === undefined ? {} : { status, returned: received.body, result: `${status} ${received.body}`.trim() }),
      };
      const url = [`URL ${handled?.node}${path.split('?')[0]}`];
      for (const event of [asked, asked && this.#answers.get(asked)]) if (event !== undefined) observe(event, texts);
      if (responded !== undefined) {
        const { partner, otherPartners = [] } = responded.observed ?? {};
        if (partner === undefined) observe(responded, { ...texts, headers: received.headers, partner: handled?.index });
        else if (handled !== undefined) observe(responded, { otherPartners: [...otherPartners, handled.index] });
      }
      if (handled !== undefined)
        observe(handled, { ...texts, headers: sent.headers, partner: asked?.index, [isReadMethod(method) ? 'reads' : 'writes']: url });
    }
  }

  #respondsToStreams(event: TraceEvent, write: Write): void {
    for (const [exchange, { connection = write.connection, stream }] of this.#streams) {
      const isSameProcess = exchange.handled?.node === event.node && exchange.handled.incarnation === event.incarnation;
      if (!isSameProcess || connection !== write.connection || !stream.headersSent) continue;
      exchange.response = `HTTP/1.1 ${String(stream.sentHeaders[':status'] ?? 200)}`;
      exchange.responded = event;
      this.#streams.delete(exchange);
    }
  }

  #responds(event: TraceEvent, exchanges: readonly Exchange[], text: string): void {
    const begins = finalStatusOf(text) !== undefined;
    const exchange = begins ? exchanges.find((one) => one.response === undefined) : exchanges.findLast((one) => one.response !== undefined);
    if (exchange === undefined || (exchange.response?.length ?? 0) >= KEPT_MAX) return;
    exchange.response = (exchange.response ?? '') + text;
    exchange.responded ??= event;
  }
}
