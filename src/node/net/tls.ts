/**
 * TLS without encryption, so that a run depends only on its seed and faults can read what is sent. A handshake takes a round trip, and agrees on
 * a protocol and a server name. No certificate is checked. A secure end also talks to a plain one, so that a plain fake can serve `https:`.
 */
import net from 'node:net';
import tls from 'node:tls';
import type { TlsHello } from '../../core/tcp.js';
import { changedInNode, normalized, symbolOf } from './internals.js';
import { handleOf } from './socket-handle.js';
import type { Call } from '../../core/ambient.js';
import { NOT_PROVIDED } from '../../sim/guard/guard.js';

const SUITE = { name: 'TLS_AES_256_GCM_SHA384', standardName: 'TLS_AES_256_GCM_SHA384', version: 'TLSv1.3' } as const;
const HTTP2_PREFACE = 'PRI * HTTP/2.0';

const METHODS: Readonly<Record<string, () => unknown>> = {
  getCipher: () => ({ ...SUITE }),
  getProtocol: () => SUITE.version,
  getPeerCertificate: () => ({}),
  getCertificate: () => ({}),
  getEphemeralKeyInfo: () => ({}),
  getSharedSigalgs: () => [],
  isSessionReused: () => false,
  setMaxSendFragment: () => true,
  renegotiate: () => false,
  exportKeyingMaterial: () => {
    throw Object.assign(new Error('simulated TLS has no keys to export'), { code: 'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM' });
  },
};

/** What `TLSSocket` adds to a socket. The methods that are not named above have no result and no effect. */
const OWN_METHODS: PropertyDescriptorMap = Object.fromEntries(
  Object.getOwnPropertyNames(tls.TLSSocket.prototype)
    .filter((name) => name !== 'constructor')
    .map((name) => [
      name,
      { value: METHODS[name] ?? Reflect.get(net.Socket.prototype, name) ?? (() => undefined), writable: true, configurable: true },
    ]),
);
const SECURE_SOCKET = Object.create(tls.TLSSocket.prototype, OWN_METHODS) as object;

/** Turns the socket itself into a `TLSSocket`, where Node would wrap it. */
function makeSecure(socket: net.Socket): tls.TLSSocket {
  if (Object.getPrototypeOf(socket) === net.Socket.prototype) Object.setPrototypeOf(socket, SECURE_SOCKET);
  else Object.defineProperties(socket, OWN_METHODS);
  return Object.assign(socket, {
    encrypted: true,
    authorized: false,
    authorizationError: null,
    alpnProtocol: null,
  }) as unknown as tls.TLSSocket;
}

/** Whatever read from a socket before TLS gets nothing more, as when Node wraps it. */
function takenOver(socket: net.Socket): net.Socket {
  socket.unpipe().removeAllListeners('data').removeAllListeners('readable');
  // A later listener for `data` lets it flow again.
  return Object.assign(socket, { readableFlowing: null });
}

/** `new tls.TLSSocket(socket)`, with which protocols such as SMTP begin TLS in the middle of a connection. */
export function wrapSecurely({ args: [given], newTarget, original }: Call): unknown {
  if (newTarget !== original || !(given instanceof net.Socket) || handleOf(given) === undefined) return NOT_PROVIDED;
  const socket = makeSecure(takenOver(given));
  globalThis.process.nextTick(() =>
    Object.assign(socket, { authorized: true, _secureEstablished: true, alpnProtocol: false }).emit('secure'),
  );
  return socket;
}

/** Node takes a list, or bytes with the length of each name before it. */
function protocolsOf(given: unknown): readonly string[] {
  if (Array.isArray(given)) return given.map(String);
  if (!ArrayBuffer.isView(given)) return [];
  const bytes = Buffer.from(given.buffer, given.byteOffset, given.byteLength);
  const names: string[] = [];
  for (let at = 0; at < bytes.length; at += 1 + bytes.readUInt8(at))
    names.push(bytes.toString('latin1', at + 1, at + 1 + bytes.readUInt8(at)));
  return names;
}

const errorWith = (code: string, message: string): Error => Object.assign(new Error(message), { code });

interface ConnectOptions extends tls.ConnectionOptions {
  readonly socket?: net.Socket;
}

/** `tls.connect`. An agent may hand over a socket that is connected already. */
export function secureConnect(args: readonly unknown[]): net.Socket {
  const [first, callback] = normalized<ConnectOptions>(args);
  const options: ConnectOptions = { ...first, ...(args.slice(1, 3).find((one) => typeof one === 'object') as object | undefined) };
  const socket = makeSecure(options.socket === undefined ? net.connect(options as net.NetConnectOpts) : takenOver(options.socket));
  const { servername, host, port, path } = options;
  const protocols = protocolsOf(options.ALPNProtocols);
  // It only lets a client go on that waits for one. A server knows nothing of sessions.
  const ticket = Buffer.from(`session with ${host ?? path}:${port}`);
  Object.assign(socket, { getSession: () => ticket, isSessionReused: () => options.session?.equals(ticket) === true });
  const cutOff = (): void => {
    const error = errorWith('ECONNRESET', 'Client network socket disconnected before secure TLS connection was established');
    socket.destroy(Object.assign(error, { path, host, port }));
  };
  const established = (alpnProtocol: string | false): void => {
    if (socket.destroyed) return;
    Object.assign(socket, {
      authorized: true,
      secureConnecting: false,
      _secureEstablished: true,
      alpnProtocol,
      servername: servername ?? false,
    });
    socket.removeListener('end', cutOff);
    socket.emit('secureConnect');
    socket.emit('secure');
    globalThis.process.nextTick(() => socket.emit('session', ticket));
  };
  const begin = (): void => {
    const handle = handleOf(socket);
    // A plain server speaks HTTP/1.1 if the client can.
    const assumed = protocols.includes('http/1.1') ? false : (protocols[0] ?? false);
    if (handle?.connection?.isPeerSecure !== true) return globalThis.process.nextTick(established, assumed);
    socket.prependListener('end', cutOff);
    handle.greeted = (reply) => {
      if (reply instanceof Uint8Array) established(assumed);
      else if (reply.isRejected !== true) established(reply.protocols[0] ?? false);
      else socket.destroy(errorWith('ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL', 'tlsv1 alert no application protocol'));
    };
    handle.connection.greet({ protocols, servername: servername === '' ? undefined : servername });
  };
  Object.assign(socket, { secureConnecting: true });
  if (callback !== null) socket.once('secureConnect', callback);
  if (socket.connecting) socket.prependOnceListener('connect', begin);
  else begin();
  return socket;
}

interface ServerInside {
  readonly ALPNProtocols?: unknown;
  readonly ALPNCallback?: (offer: Pick<TlsHello, 'protocols' | 'servername'>) => string | undefined;
}

/** The protocol that a server selects: false for none, undefined if it rejects the client. */
function select({ ALPNProtocols, ALPNCallback }: ServerInside, first: TlsHello | Uint8Array): string | false | undefined {
  const own = protocolsOf(ALPNProtocols);
  if (first instanceof Uint8Array) {
    const start = Buffer.from(first.subarray(0, HTTP2_PREFACE.length)).toString('latin1');
    return own.includes('h2') && HTTP2_PREFACE.startsWith(start) && (start !== 'P' || own.length === 1) ? 'h2' : false;
  }
  if (first.protocols.length === 0) return false;
  if (ALPNCallback !== undefined) return ALPNCallback({ protocols: [...first.protocols], servername: first.servername });
  return own.length === 0 ? false : own.find((name) => first.protocols.includes(name));
}

function acceptSecurely(this: tls.Server, raw: net.Socket): void {
  const handle = handleOf(raw);
  const failed = (error: Error): void => {
    raw.destroy();
    this.emit('tlsClientError', error, raw);
  };
  const cutOff = (): void => failed(errorWith('ECONNRESET', 'socket hang up'));
  const limit = Number(Reflect.get(this, symbolOf(this, 'handshake-timeout') ?? changedInNode('the handshake timeout of its servers')));
  const timer = setTimeout(failed, limit, errorWith('ERR_TLS_HANDSHAKE_TIMEOUT', 'TLS handshake timeout')).unref();
  const greeted = (first: TlsHello | Uint8Array): void => {
    const alpnProtocol = select(this as ServerInside, first);
    const hello = first instanceof Uint8Array ? undefined : first;
    const protocols = typeof alpnProtocol === 'string' ? [alpnProtocol] : [];
    if (hello !== undefined) handle?.connection?.greet({ protocols, isRejected: alpnProtocol === undefined });
    if (alpnProtocol === undefined) return failed(errorWith('ERR_SSL_NO_APPLICATION_PROTOCOL', 'no application protocol'));
    clearTimeout(timer);
    raw.removeListener('error', failed).removeListener('end', cutOff);
    const fields = { authorized: true, _secureEstablished: true, alpnProtocol, servername: hello?.servername ?? false };
    this.emit('secureConnection', Object.assign(makeSecure(raw), fields));
  };
  Object.assign(raw, { _secureEstablished: false });
  raw
    .on('error', failed)
    .on('end', cutOff)
    .once('close', () => clearTimeout(timer));
  if (handle === undefined) globalThis.process.nextTick(greeted, { protocols: [] });
  else handle.greeted = greeted;
}

/** Replaces the listener with which a server begins real handshakes. */
export function simulateTls<Server extends tls.Server>(server: Server): Server {
  const nodes = server.listeners('connection').find(({ name }) => name === 'tlsConnectionListener') as (() => void) | undefined;
  if (nodes !== undefined) server.removeListener('connection', nodes).prependListener('connection', acceptSecurely);
  return server;
}
