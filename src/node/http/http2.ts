/** Node's own http2 between simulated hosts: its sockets, its `date` header, and the events of its requests. */
import { errorMonitor } from 'node:events';
import type fs from 'node:fs';
import http2 from 'node:http2';
import net from 'node:net';
import tls from 'node:tls';
import { Attached } from '../../core/attached.js';
import type { Call } from '../../core/ambient.js';
import type { RunningProcess } from '../../core/environment.js';
import { through } from '../../sim/guard/gate.js';
import { peerOf } from '../net/addresses.js';
import { changedInNode, override, symbolOf } from '../net/internals.js';
import { simulateTls } from '../net/tls/server.js';
import { HTTP_REQUEST, type RequestLog } from './http.js';
import { whileArriving } from './http2-arrival.js';
import { sendFilesFrom } from './http2-files.js';
import { makeNative } from './http2-sockets.js';
import { expectSessions } from './http2-turns.js';

/** The parts of a process that http2 uses. */
export interface Http2Host {
  readonly process: RunningProcess;
  readonly log: RequestLog;
  readonly files: typeof fs;
}

/** nghttp2 limits the rate of reset streams by the real clock. */
const NO_RATE_LIMIT = { streamResetBurst: 2 ** 31 } as const;

const servers = new Attached<object, true>();

/** A listener for `request` would turn on the compatibility API of such a server. */
export const isHttp2Server = (server: object): boolean => servers.get(server) === true;

/** Node would take the date from the real clock. */
function withDate(headers: unknown): unknown {
  const date = new Date().toUTCString();
  if (Array.isArray(headers)) {
    return headers.some((name, index) => index % 2 === 0 && String(name).toLowerCase() === 'date') ? headers : [...headers, 'date', date];
  }
  if (headers !== undefined && (typeof headers !== 'object' || headers === null)) return headers;
  const has = Object.entries(headers ?? {}).some(([name, value]) => name.toLowerCase() === 'date' && value !== undefined && value !== null);
  return has ? headers : { ...headers, date };
}

function serveStream(host: Http2Host, stream: http2.ServerHttp2Stream): void {
  const inherited = Object.getPrototypeOf(stream) as http2.ServerHttp2Stream;
  override(stream, 'respond', (headers: unknown, options?: { readonly sendDate?: boolean }) => {
    const isChecked = options !== undefined && (typeof options !== 'object' || options === null || Array.isArray(options));
    const given = isChecked ? options : { ...options, sendDate: false };
    Reflect.apply(inherited.respond, stream, [options?.sendDate === false ? headers : withDate(headers), given]);
  });
  // Node calls it for a write without headers.
  override(stream, symbolOf(inherited, 'proceed') ?? changedInNode('the streams of http2'), stream.respond);
  override(stream, 'pushStream', (...args: unknown[]) => {
    const callback = args.at(-1);
    const pushed = (error: Error | null, push: http2.ServerHttp2Stream | undefined, ...rest: unknown[]): unknown => {
      if (push !== undefined) serveStream(host, push);
      return Reflect.apply(callback as () => unknown, undefined, [error, push, ...rest]);
    };
    Reflect.apply(inherited.pushStream, stream, typeof callback === 'function' ? [...args.slice(0, -1), pushed] : args);
  });
  sendFilesFrom(() => host.files, stream);
}

function serveSession(host: Http2Host, session: http2.ServerHttp2Session): http2.ServerHttp2Session {
  const from = peerOf(host.process, session.socket);
  return session.prependListener('stream', (stream, headers) => {
    whileArriving(stream, () => host.log.handles(from, `${headers[':method'] ?? ''} ${headers[':path'] ?? ''}`, HTTP_REQUEST));
    serveStream(host, stream);
  });
}

/** `http2.createServer` and `http2.createSecureServer`. */
export function createHttp2Server(host: Http2Host, { original, receiver, args }: Call): net.Server {
  const [first, ...rest] = args;
  const isOptions = typeof first === 'object' && first !== null && !Array.isArray(first);
  const given = isOptions ? [{ ...first, ...NO_RATE_LIMIT }, ...rest] : first === undefined ? [NO_RATE_LIMIT, ...rest] : args;
  const server = through(original, receiver, given, undefined) as net.Server;
  servers.set(server, true);
  expectSessions(host.process);
  if (server instanceof tls.Server) {
    simulateTls(server).prependListener('secureConnection', (socket) => void (socket.alpnProtocol === 'h2' && makeNative(socket)));
  } else server.prependListener('connection', makeNative);
  return server.prependListener('session', (session: http2.ServerHttp2Session) => void serveSession(host, session));
}

/** `http2.performServerHandshake`. */
export function performServerHandshake(host: Http2Host, { original, receiver, args }: Call): unknown {
  expectSessions(host.process);
  const [socket] = args;
  if (socket instanceof net.Socket) makeNative(socket);
  return serveSession(host, through(original, receiver, args, undefined) as http2.ServerHttp2Session);
}

function logRequests(log: RequestLog, session: http2.ClientHttp2Session, authority: string): void {
  const inherited = Object.getPrototypeOf(session) as http2.ClientHttp2Session;
  override(session, 'request', (...args: unknown[]) => {
    const stream = Reflect.apply(inherited.request, session, args) as http2.ClientHttp2Stream;
    const { ':method': method = 'GET', ':path': path = '' } = stream.sentHeaders;
    let settle: ReturnType<RequestLog['asks']> | undefined = log.asks(authority, `${String(method)} ${String(path)}`, () => !stream.closed);
    const once: NonNullable<typeof settle> = (outcome) => {
      settle?.(outcome);
      settle = undefined;
    };
    stream.prependOnceListener('response', (headers) => once({ answer: String(headers[':status']) }));
    stream.once(errorMonitor, (failed: unknown) => once({ failed }));
    return stream.once('close', () => once({ failed: { code: 'ERR_HTTP2_STREAM_CANCEL' } }));
  });
}

/** The socket that Node would make for a session. */
function socketFor(
  { protocol = '', hostname = '', host = '', port = '' }: Partial<URL>,
  options: http2.SecureClientSessionOptions,
): net.Socket {
  const isSecure = (protocol === '' ? options.protocol : protocol) !== 'http:';
  const to = { host: (hostname || host || 'localhost').replace(/^\[(.*)\]$/, '$1'), port: Number(port || (isSecure ? 443 : 80)) };
  if (!isSecure) return net.connect({ ...to, ...options } as net.NetConnectOpts);
  return tls.connect({ ...to, ...(net.isIP(to.host) === 0 ? { servername: to.host } : {}), ...options, ALPNProtocols: ['h2'] });
}

/** `http2.connect`. */
export function connectHttp2({ process, log }: Http2Host, { original, receiver, args }: Call): unknown {
  const [authority, given = {}, listener] = typeof args[1] === 'function' ? [args[0], {}, args[1]] : args;
  const url = typeof authority === 'string' ? new URL(authority) : (authority as Partial<URL> | null | undefined);
  const options = given as http2.SecureClientSessionOptions;
  const isValid = typeof given === 'object' && given !== null && !Array.isArray(given) && typeof url === 'object' && url !== null;
  const isKnown = isValid && (options.createConnection !== undefined || /^(?:https?:)?$/.test(url.protocol ?? options.protocol ?? ''));
  // Node rejects the arguments, and says why.
  if (!isKnown) return through(original, receiver, args, undefined);
  expectSessions(process);
  const createConnection = (to: URL, all: typeof options): unknown => makeNative((options.createConnection ?? socketFor)(to, all));
  const session = through(
    original,
    receiver,
    [authority, { ...options, createConnection }, listener],
    undefined,
  ) as http2.ClientHttp2Session;
  logRequests(log, session, url.host ?? url.hostname ?? 'localhost');
  return session;
}

/** `util.promisify(http2.connect)`. Node's own version would not pass the guard. */
export const connectHttp2Promised = ([authority, options]: readonly unknown[]): Promise<http2.ClientHttp2Session> =>
  new Promise((resolve, reject) => {
    const session = http2.connect(authority as string, options as object | undefined, () =>
      resolve(session.removeListener('error', reject)),
    );
    session.once('error', reject);
  });
