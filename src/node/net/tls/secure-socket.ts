/**
 * TLS without encryption, so that a run depends only on its seed and faults can read what is sent. A handshake takes a round trip, and agrees on
 * a protocol and a server name, and shows the certificates. A secure end also talks to a plain one, so that a plain fake can serve `https:`.
 */
import net from 'node:net';
import tls from 'node:tls';
import type { Caveat } from '../../../core/run.js';
import { handleOf } from '../socket-handle.js';
import type { Call } from '../../../core/ambient.js';
import type { RunningProcess } from '../../../core/environment.js';
import { refuse } from '../../refusals.js';
import { NOT_PROVIDED } from '../../../sim/guard/guard.js';

const SUITE = { name: 'TLS_AES_256_GCM_SHA384', standardName: 'TLS_AES_256_GCM_SHA384', version: 'TLSv1.3' } as const;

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
export function makeSecure(socket: net.Socket): tls.TLSSocket {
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
export function takenOver(socket: net.Socket): net.Socket {
  socket.unpipe().removeAllListeners('data').removeAllListeners('readable');
  // A later listener for `data` lets it flow again.
  return Object.assign(socket, { readableFlowing: null });
}

export const uncheckedCertificate = ({ platform: { node } }: RunningProcess, why: string): Caveat => ({
  id: `certificate/${node}`,
  text: `The host '${node}' asked for a check of a certificate, which did not happen: ${why}. To test the check, connect with tls.connect to a TLS server that has a certificate.`,
});

/** `new tls.TLSSocket(socket)`, with which protocols such as SMTP begin TLS in the middle of a connection. */
export function wrapSecurely(process: RunningProcess, { args: [given, options], newTarget, original }: Call): unknown {
  if (newTarget !== original || !(given instanceof net.Socket) || handleOf(given) === undefined) return NOT_PROVIDED;
  const { isServer, requestCert, ca } = (options ?? {}) as tls.TLSSocketOptions;
  if (isServer === true && requestCert === true) refuse(process, "the TLS option 'requestCert' of new TLSSocket");
  if (isServer !== true && ca !== undefined) process.caveat(uncheckedCertificate(process, 'new TLSSocket has no handshake here'));
  const socket = makeSecure(takenOver(given));
  globalThis.process.nextTick(() =>
    Object.assign(socket, { authorized: true, _secureEstablished: true, alpnProtocol: false }).emit('secure'),
  );
  return socket;
}

/** Node takes a list, or bytes with the length of each name before it. */
export function protocolsOf(given: unknown): readonly string[] {
  if (Array.isArray(given)) return given.map(String);
  if (!ArrayBuffer.isView(given)) return [];
  const bytes = Buffer.from(given.buffer, given.byteOffset, given.byteLength);
  const names: string[] = [];
  for (let at = 0; at < bytes.length; at += 1 + bytes.readUInt8(at))
    names.push(bytes.toString('latin1', at + 1, at + 1 + bytes.readUInt8(at)));
  return names;
}

export const errorWith = (code: string, message: string): Error & { readonly code: string } => Object.assign(new Error(message), { code });
