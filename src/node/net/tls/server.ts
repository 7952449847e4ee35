/** The handshake of a TLS server, with the check of its client's certificate. */
import type net from 'node:net';
import type tls from 'node:tls';
import type { TlsHello } from '../../../core/tcp.js';
import { refuse } from '../../refusals.js';
import { changedInNode, symbolOf } from '../internals.js';
import { handleOf } from '../socket-handle.js';
import { type Credentials, credentialsOf, credentialsOfContext } from './credentials.js';
import { errorWith, makeSecure, protocolsOf } from './secure-socket.js';
import { certificateMethods, presentedBy, type Verification, verify } from './verification.js';
import { versionMethods } from './versions.js';

const HTTP2_PREFACE = 'PRI * HTTP/2.0';

/** Node keeps the options of a server as its fields. */
interface ServerInside extends Pick<tls.TlsOptions, 'requestCert' | 'rejectUnauthorized'> {
  readonly ALPNProtocols?: unknown;
  readonly ALPNCallback?: (offer: Pick<TlsHello, 'protocols' | 'servername'>) => string | undefined;
  readonly _contexts?: readonly (readonly [names: RegExp, context: tls.SecureContext])[];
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

/** Finds the context for the name that a client has asked for, from `SNICallback` or `addContext`. It gives none for the server's own. */
function findContext(
  server: tls.Server,
  name: string | undefined,
  found: (error: Error | null, context?: tls.SecureContext) => void,
): void {
  const choose = Reflect.get(server, symbolOf(server, 'snicallback') ?? '') as tls.TlsOptions['SNICallback'];
  if (name === undefined) found(null);
  else if (choose) choose(name, found);
  else found(null, (server as ServerInside)._contexts?.findLast(([names]) => names.test(name))?.[1]);
}

function verifyClient(raw: net.Socket, presented: readonly string[], credentials: Credentials): Verification {
  const process = handleOf(raw)?.process;
  if (credentials.unsupported !== undefined && process !== undefined) refuse(process, credentials.unsupported);
  if (presented.length > 0) return verify(presented, credentials, 'client');
  return { chain: [], error: errorWith('UNABLE_TO_GET_ISSUER_CERT', 'unable to get issuer certificate') };
}

function acceptSecurely(this: tls.Server, raw: net.Socket): void {
  const handle = handleOf(raw);
  const { requestCert = false, rejectUnauthorized = true } = this as ServerInside;
  const failed = (error: Error): void => {
    raw.destroy();
    this.emit('tlsClientError', error, raw);
  };
  const cutOff = (): void => failed(errorWith('ECONNRESET', 'socket hang up'));
  const limit = Number(Reflect.get(this, symbolOf(this, 'handshake-timeout') ?? changedInNode('the handshake timeout of its servers')));
  const timer = setTimeout(failed, limit, errorWith('ERR_TLS_HANDSHAKE_TIMEOUT', 'TLS handshake timeout')).unref();

  const accept = (socket: tls.TLSSocket): void => {
    clearTimeout(timer);
    raw.removeListener('error', failed).removeListener('end', cutOff);
    this.emit('secureConnection', socket);
  };

  /** @param hello undefined if the client does not use TLS */
  const respond = (hello: TlsHello | undefined, alpnProtocol: string | false, version: string, credentials: Credentials): void => {
    const presented = hello?.certificates ?? [];
    const { chain = [], error } = requestCert ? verifyClient(raw, presented, credentials) : {};
    const isRejected = error !== undefined && rejectUnauthorized;
    const isMissing = isRejected && presented.length === 0;
    const reply = { protocols: alpnProtocol === false ? [] : [alpnProtocol], versions: [version], certificates: presentedBy(credentials) };
    if (hello !== undefined) handle?.connection?.greet(isMissing ? { ...reply, alert: 'certificate' } : reply);
    if (isMissing) return failed(errorWith('ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE', 'peer did not return a certificate'));
    const result = { authorized: requestCert && error === undefined, authorizationError: error?.code ?? null };
    const fields = { _secureEstablished: true, alpnProtocol, servername: hello?.servername ?? false };
    const socket = Object.assign(makeSecure(raw), result, fields, versionMethods(version), certificateMethods(credentials.chain, chain));
    if (isRejected) return cutOff();
    if (hello?.checksServer === true && handle !== undefined) handle.greeted = () => accept(socket);
    else accept(socket);
  };

  const greeted = (first: TlsHello | Uint8Array): void => {
    const alpnProtocol = select(this as ServerInside, first);
    const hello = first instanceof Uint8Array ? undefined : first;
    const usual = credentialsOf(this as tls.SecureContextOptions);
    const version = usual.versions.findLast((one) => hello?.versions?.includes(one) ?? true);
    if (version === undefined) {
      handle?.connection?.greet({ protocols: [], alert: 'version' });
      return failed(errorWith('ERR_SSL_UNSUPPORTED_PROTOCOL', 'unsupported protocol'));
    }
    if (alpnProtocol === undefined) {
      handle?.connection?.greet({ protocols: [], alert: 'protocol' });
      return failed(errorWith('ERR_SSL_NO_APPLICATION_PROTOCOL', 'no application protocol'));
    }
    findContext(this, hello?.servername, (error, context) => {
      if (error) return failed(error);
      if (raw.destroyed) return;
      const chosen = context ? credentialsOfContext(context) : usual;
      respond(hello, alpnProtocol, version, chosen.chain.length > 0 ? chosen : usual);
    });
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
