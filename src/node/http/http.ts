/** What Node's http keeps for a whole thread or reads from the real clock, for one simulated process: agents, time limits, the Date header. */
import { errorMonitor } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type net from 'node:net';
import type { ProgramEvent } from '../../core/ports.js';
import { messageWithCause } from '../../core/values.js';
import type { RunningProcess } from '../../core/environment.js';
import { unguarded } from '../../sim/guard/gate.js';
import { Attached } from '../../core/attached.js';
import { describeEvent, type EventDescription } from '../../core/event-descriptions.js';
import { type Handled, shownBody } from '../../simulation-api/simulation-events.js';
import { symbolOf } from '../net/internals.js';
import { namerOfRequest } from './operation-names.js';

/** As the agents that Node makes for each process. */
const AGENT_OPTIONS = { keepAlive: true, scheduling: 'lifo', timeout: 5_000 } as const;

/** The agents of one process. A connection of another one must never carry its requests. */
export class Agents {
  #http: http.Agent | undefined;
  #https: https.Agent | undefined;

  set http(agent: http.Agent) {
    this.#http = agent;
  }

  set https(agent: https.Agent) {
    this.#https = agent;
  }

  get http(): http.Agent {
    this.#http ??= new http.Agent(AGENT_OPTIONS);
    return this.#http;
  }

  get https(): https.Agent {
    this.#https ??= new https.Agent(AGENT_OPTIONS);
    return this.#https;
  }
}

/** Arguments of `http.request`, with the agent that requests without one use. */
export function withAgent(agent: http.Agent, args: readonly unknown[]): readonly unknown[] {
  const [first, second, ...rest] = args;
  const own = { _defaultAgent: agent };
  if (typeof first !== 'string' && !(first instanceof URL)) return [{ ...(first as object), ...own }, second, ...rest];
  return typeof second === 'object' && second !== null ? [first, { ...second, ...own }, ...rest] : [first, own, second, ...rest];
}

/** A server gets an HTTP request. The client's events show the exchange, so this one says little. */
export const HTTP_REQUEST: EventDescription<Handled> = {
  sentence: ({ from, body }) => `handles a request of ${from}: ${shownBody(body)}`,
  importance: 30,
};

const SERVER_ERROR = /^5\d\d/;

/** `upgraded`: the server has switched to another protocol, which is no event. */
type Outcome = { readonly answer: string } | { readonly failed: unknown } | 'upgraded';

/** Numbers the requests of a process, and makes events of them. */
export class RequestLog {
  readonly #process: RunningProcess;
  #requests = 0;

  constructor(process: RunningProcess) {
    this.#process = process;
  }

  /** Returns the function that takes the answer. @param nameOf the operation of the request, as far as it is known at that moment */
  asks(to: string, body: string, isAwaited = (): boolean => true, nameOf?: () => string | undefined): (outcome: Outcome) => void {
    const request = ++this.#requests;
    const first = nameOf?.();
    this.#emit({ type: 'request', to, request, body, ...(first !== undefined && { operation: first }) });
    const report = this.#process.work?.requests({ to: to.replace(/:\d+$/, ''), level: 'request', isAwaited });
    return (outcome) => {
      if (outcome === 'upgraded') return report?.('served');
      report?.('answer' in outcome && !SERVER_ERROR.test(outcome.answer) ? 'served' : 'failed');
      const late = first === undefined ? nameOf?.() : undefined;
      const named = late !== undefined && { operation: late };
      if ('answer' in outcome) this.#emit({ type: 'answer', from: to, request, body: outcome.answer, ...named });
      else this.#emit({ type: 'request.failed', to, request, code: codeOf(outcome.failed), ...named }, messageWithCause(outcome.failed));
    };
  }

  handles(from: string, body: string, description: EventDescription<Handled>): void {
    const event = { type: 'handle', from, request: ++this.#requests, body };
    describeEvent(event, description);
    this.#emit(event);
  }

  /** The same events as those of `host.request`. */
  #emit<Event extends ProgramEvent>(event: Event, error?: string): void {
    this.#process.platform.tracer.emit(event, error);
  }
}

/** What Node calls the error: `ECONNRESET`, `AbortError`. */
function codeOf(error: unknown): string {
  if (typeof error !== 'object' || error === null) return String(error);
  const { code, name, cause } = error as { readonly code?: unknown; readonly name?: unknown; readonly cause?: unknown };
  if (typeof code === 'string') return code;
  return typeof cause === 'object' && cause !== null && 'code' in cause ? codeOf(cause) : String(name);
}

/** Follows a request until its answer. */
export function logged(log: RequestLog, request: http.ClientRequest): http.ClientRequest {
  const to = String(request.getHeader('host') ?? request.host);
  const settle = log.asks(to, `${request.method} ${request.path}`, () => !request.destroyed, namerOfRequest(request));
  request.prependOnceListener('response', (response: http.IncomingMessage) => {
    settle({ answer: `${response.statusCode ?? 0} ${response.statusMessage ?? ''}`.trim() });
    // Node discards an answer that nobody listens to.
    if (request.listenerCount('response') === 0) response.resume();
  });
  request.once(errorMonitor, (failed: unknown) => settle({ failed }));
  // A listener for 'upgrade' would change what Node does.
  request.once('close', () => {
    if (Reflect.get(request, 'upgradeOrConnect') === true) settle('upgraded');
  });
  return request;
}

const namesDate = (headers: unknown): boolean => {
  if (typeof headers !== 'object' || headers === null) return false;
  const names = Array.isArray(headers) ? headers.flat() : Object.keys(headers);
  return names.some((name) => typeof name === 'string' && name.toLowerCase() === 'date');
};

/** Node keeps the headers of a message under it. */
const headersKey = symbolOf(new http.OutgoingMessage(), 'kOutHeaders') ?? '';

/** The headers with one more at their end, in each of the forms that Node takes. */
function withHeader(headers: unknown, name: string, value: string): unknown {
  if (!Array.isArray(headers)) return { ...(headers as object | undefined), [name]: value };
  return Array.isArray(headers[0]) ? [...(headers as unknown[]), [name, value]] : [...(headers as unknown[]), name, value];
}

/** Lets Node store the headers of a message. It would take the automatic Date from the real clock, so it gets the simulated one from here. */
export function storeHeader(message: http.OutgoingMessage, headers: unknown, store: (headers: unknown) => void): void {
  const { sendDate } = message as http.ServerResponse;
  if (!sendDate || namesDate(headers)) return store(headers);
  const date = new Date().toUTCString();
  const own = Reflect.get(message, headersKey) as Record<string, unknown> | undefined | null;
  if (own === undefined || own === null || own !== headers) return store(withHeader(headers, 'Date', date));
  own['date'] = ['Date', date];
  store(own);
  // It is no header that the program has set.
  delete own['date'];
}

interface IncomingParser {
  readonly socket: net.Socket | null;
  readonly incoming: http.IncomingMessage | null;
}

type ConnectionsList = Record<'all' | 'idle' | 'active', () => readonly IncomingParser[]>;

/**
 * Node sorts the connections of a server by real time and by their addresses in memory, and closes them in that order. Here they have the order in
 * which they were accepted.
 */
function keepOrder(server: net.Server, list: ConnectionsList): void {
  if (Object.hasOwn(list, 'all')) return;
  const numbers = new Attached<object, number>();
  let accepted = 0;
  for (const event of ['connection', 'secureConnection'])
    server.prependListener(event, (socket: object) => numbers.set(socket, ++accepted));
  const numberOf = ({ socket }: IncomingParser): number => (socket === null ? 0 : (numbers.get(socket) ?? 0));
  for (const name of ['all', 'idle', 'active'] as const) {
    const unordered = list[name].bind(list);
    list[name] = () => unordered().toSorted((a, b) => numberOf(a) - numberOf(b));
  }
}

type ServerInside = http.Server & {
  [key: symbol]: unknown;
  readonly connectionsCheckingInterval: number;
};

/**
 * Node ends requests that take too long, measured on the real clock by a real timer. Does the same in simulated time. Returns the function that
 * stops it.
 */
export function limitRequests(server: net.Server): () => void {
  const own = server as ServerInside;
  const begins = server.listeners('listening').find(({ name }) => name === 'setupConnectionsTracking') as (() => void) | undefined;
  if (begins === undefined) return () => undefined;
  // Node's own listener starts a real timer.
  server.removeListener('listening', begins);
  unguarded(() => begins.call(server));
  const timerKey = symbolOf(server, 'http.server.connectionsCheckingInterval');
  const listKey = symbolOf(server, 'http.server.connections');
  if (timerKey === undefined || listKey === undefined) return () => undefined;
  const nodes = own[timerKey] as { readonly _onTimeout?: () => void } & NodeJS.Timeout;
  clearInterval(nodes);
  const list = own[listKey] as ConnectionsList;
  keepOrder(server, list);
  const begun = new WeakMap<object, number>();
  const expired = (): readonly IncomingParser[] => {
    const { headersTimeout, requestTimeout } = own;
    const now = performance.now();
    return list.active().filter((parser) => {
      const message = parser.incoming ?? parser;
      const since = begun.get(message);
      if (since === undefined) begun.set(message, now);
      const age = now - (since ?? now);
      return (requestTimeout > 0 && age >= requestTimeout) || (parser.incoming === null && headersTimeout > 0 && age >= headersTimeout);
    });
  };
  const timer = setInterval(() => {
    for (const { socket } of expired()) {
      if (socket === null) continue;
      if (socket.writable) socket.write('HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n');
      socket.destroy();
    }
  }, own.connectionsCheckingInterval);
  own[timerKey] = timer.unref();
  return () => {
    clearInterval(timer);
    server.prependListener('listening', begins);
  };
}
