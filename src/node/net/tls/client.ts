/** `tls.connect`, with the check of the server's certificate. */
import net from 'node:net';
import tls from 'node:tls';
import { Attached } from '../../../core/attached.js';
import type { RunningProcess } from '../../../core/environment.js';
import type { Caveat } from '../../../core/run.js';
import type { TlsHello } from '../../../core/tcp.js';
import { wrongType, wrongValue } from '../../fs/errors.js';
import { refusalOf } from '../../refusals.js';
import { normalized } from '../internals.js';
import { handleOf, type SocketHost } from '../socket-handle.js';
import { type Env, withDefaults } from './authorities.js';
import { type Credentials, credentialsOf, credentialsOfContext } from './credentials.js';
import { errorWith, makeSecure, protocolsOf, takenOver, uncheckedCertificate } from './secure-socket.js';
import { certificateMethods, presentedBy, verify } from './verification.js';
import { versionMethods } from './versions.js';

interface ConnectOptions extends tls.ConnectionOptions {
  readonly socket?: net.Socket;
}

const ALERTS: Readonly<Record<NonNullable<TlsHello['alert']>, readonly [code: string, message: string]>> = {
  protocol: ['ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL', 'tlsv1 alert no application protocol'],
  version: ['ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION', 'tlsv1 alert protocol version'],
  certificate: ['ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED', 'tlsv13 alert certificate required'],
};

const acceptedAnyway = (node: string, server: string, { message }: Error): Caveat => ({
  id: `untrusted-certificate/${node}/${server}`,
  text: `The host '${node}' accepted the certificate of '${server}', which Node would reject (${message}). A client that names no authority trusts every server here, so that a fake can have a public name. Give it the option 'ca' to have the certificate checked.`,
});

/** What a client has to know of the server's certificate before it goes on. */
class ServerCheck {
  readonly credentials: Credentials;
  /** Whether the program has asked for a check, and does not only leave Node's defaults. */
  readonly isAsked: boolean;
  readonly #host: SocketHost;
  readonly #options: ConnectOptions;
  readonly #rejects: boolean;

  constructor(host: SocketHost, options: ConnectOptions, env: Env) {
    const { checkServerIdentity = tls.checkServerIdentity, rejectUnauthorized } = options;
    this.#host = host;
    this.#options = options;
    const named = options.secureContext ? credentialsOfContext(options.secureContext) : credentialsOf(options);
    this.credentials = withDefaults(host, named, env);
    this.#rejects = 'rejectUnauthorized' in options ? rejectUnauthorized !== false : env['NODE_TLS_REJECT_UNAUTHORIZED'] !== '0';
    const namesAuthority = this.credentials.trusted !== undefined || this.credentials.alsoTrusted.length > 0;
    this.isAsked = this.#rejects && (namesAuthority || rejectUnauthorized === true || checkServerIdentity !== tls.checkServerIdentity);
  }

  /** Shows the result on the socket. Returns the error with which the client gives up, if it does. */
  judge(socket: tls.TLSSocket, presented: readonly string[]): Error | undefined {
    const { process } = this.#host;
    const { servername, host, checkServerIdentity = tls.checkServerIdentity } = this.#options;
    const name = servername || host || (Reflect.get(socket, '_host') as string | null) || 'localhost';
    socket.authorized = true;
    if (presented.length === 0) {
      if (this.isAsked) process.caveat(uncheckedCertificate(process, `'${name}' has no certificate`));
      return undefined;
    }
    const { unsupported } = this.credentials;
    if (unsupported !== undefined && this.isAsked) return refusalOf(process, unsupported);
    const { chain, error: invalid } = verify(presented, this.credentials, 'server');
    Object.assign(socket, certificateMethods(this.credentials.chain, chain));
    const error: NodeJS.ErrnoException | undefined =
      invalid ?? (socket.isSessionReused() ? undefined : checkServerIdentity(name, socket.getPeerCertificate(true)));
    if (!error) return undefined;
    if (this.#rejects && !this.isAsked) {
      process.caveat(acceptedAnyway(process.platform.node, name, error));
      return undefined;
    }
    Object.assign(socket, { authorized: false, authorizationError: error.code || error.message });
    return this.#rejects ? error : undefined;
  }
}

const warned = new Attached<RunningProcess, true>();

function warnOnce(process: RunningProcess): void {
  if (warned.get(process) === true) return;
  warned.set(process, true);
  const message =
    "Setting the NODE_TLS_REJECT_UNAUTHORIZED environment variable to '0' makes TLS connections and HTTPS requests insecure by disabling certificate verification.";
  process.ambient.settings?.warn?.(message, 'Warning');
}

function checkOptions({ servername, checkServerIdentity = tls.checkServerIdentity }: ConnectOptions): void {
  if (typeof checkServerIdentity !== 'function') throw wrongType('options.checkServerIdentity', 'of type function', checkServerIdentity);
  if (servername && net.isIP(servername) !== 0)
    throw wrongValue('options.servername', servername, 'Setting the TLS ServerName to an IP address is not permitted.');
}

/** A ticket only lets a client go on that waits for one. A server knows nothing of sessions. */
function addSession(socket: tls.TLSSocket, { host, path, port, session }: ConnectOptions): void {
  const server = `session with ${host ?? path}:${port} `;
  const isReused = session?.toString().startsWith(server) === true;
  const ticket = (): Buffer => (isReused ? session : Buffer.from(`${server}from ${socket.localPort}`));
  Object.assign(socket, { getSession: ticket, isSessionReused: () => isReused });
}

/** An agent may hand over a socket that is connected already. @param env of the program */
export function secureConnect(own: SocketHost, args: readonly unknown[], env: Env = {}): net.Socket {
  const [first, callback] = normalized<ConnectOptions>(args);
  const options: ConnectOptions = { ...first, ...(args.slice(1, 3).find((one) => typeof one === 'object') as object | undefined) };
  checkOptions(options);
  if (env['NODE_TLS_REJECT_UNAUTHORIZED'] === '0') warnOnce(own.process);
  const check = new ServerCheck(own, options, env);
  const socket = makeSecure(options.socket === undefined ? net.connect(options as net.NetConnectOpts) : takenOver(options.socket));
  const { servername, host, port, path } = options;
  const protocols = protocolsOf(options.ALPNProtocols);
  addSession(socket, options);
  const cutOff = (): void => {
    const error = errorWith('ECONNRESET', 'Client network socket disconnected before secure TLS connection was established');
    socket.destroy(Object.assign(error, { path, host, port }));
  };
  const established = (alpnProtocol: string | false, certificates: readonly string[] = [], confirms = false): void => {
    if (socket.destroyed) return;
    Object.assign(socket, { _secureEstablished: true, alpnProtocol, servername: servername ?? false });
    const rejection = check.judge(socket, certificates);
    if (rejection !== undefined) return void socket.destroy(rejection);
    Object.assign(socket, { secureConnecting: false }).removeListener('end', cutOff);
    if (confirms) handleOf(socket)?.connection?.greet({ protocols: [] });
    handleOf(socket)?.releaseWrites();
    socket.emit('secureConnect');
    socket.emit('secure');
    const ticket = socket.getSession();
    globalThis.process.nextTick(() => socket.emit('session', ticket));
  };
  const begin = (): void => {
    const handle = handleOf(socket);
    // A plain server speaks HTTP/1.1 if the client can.
    const assumed = protocols.includes('http/1.1') ? false : (protocols[0] ?? false);
    if (handle?.connection?.isPeerSecure !== true) return globalThis.process.nextTick(established, assumed);
    socket.prependListener('end', cutOff);
    // A server that the client will reject must not get its request.
    if (check.isAsked) handle.holdWrites();
    handle.greeted = (reply) => {
      if (reply instanceof Uint8Array) return established(assumed);
      Object.assign(socket, versionMethods(reply.versions?.[0]));
      // In TLS 1.3, a server judges the client after the client has finished its handshake.
      if (reply.versions !== undefined) established(reply.protocols[0] ?? false, reply.certificates, check.isAsked);
      if (reply.alert !== undefined) socket.destroy(errorWith(...ALERTS[reply.alert]));
    };
    const { credentials, isAsked } = check;
    const shown = { certificates: presentedBy(credentials), versions: credentials.versions, checksServer: isAsked };
    handle.connection.greet({ protocols, servername: servername || undefined, ...shown });
  };
  Object.assign(socket, { secureConnecting: true });
  if (callback !== null) socket.once('secureConnect', callback);
  if (socket.connecting) socket.prependOnceListener('connect', begin);
  else begin();
  return socket;
}
