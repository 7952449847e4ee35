/**
 * A TCP connection between two nodes. Each side first sends its name (the hello) and then messages, each as a frame (`frame.ts`). Anything
 * else ends the connection. With a shared secret, a proof (`shared-secret.ts`) follows the hello: first that of the side that connected.
 */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { encodeFrame, FrameError, FrameReader } from '../core/frame.js';
import { type Clock, MESSAGE_BYTES_MAX, type Micros, type NodeId, type Timer } from '../core/ports.js';
import { isProof, proofOf, type Role } from './shared-secret.js';

const NODE_NAME_BYTES_MAX = 256;
const HELLO_MAGIC = Buffer.from('kelpie/1 ');
/** Followed by a nonce in hexadecimal, and the name. */
const SECRET_HELLO_MAGIC = Buffer.from('kelpie/1+secret ');
const NONCE_BYTES = 16;
const SAME_SECRET = 'give all nodes (secretFile or secretFromEnvironment) and clients (secret) the same one';
const SAME_AUTHORITY = 'give all nodes and clients valid certificates of the authority in tls.authority';
const TLS_OR_NOT = 'give both the setting tls, or neither';
const HUNG_UP: ReadonlySet<string | undefined> = new Set(['ECONNRESET', 'EPIPE']);
/** Time limit for the hello and the proof of the other side, connecting included. */
const HELLO_MICROS_MAX: Micros = 5_000_000;
/** After this time without progress in sending, the connection counts as dead. */
const STALL_MICROS_MAX: Micros = 10_000_000;
const KEEP_ALIVE_MILLIS = 15_000;

export type ConnectionEnd =
  | { readonly why: 'corrupt-frame' | 'bad-hello' | 'hello-timeout' | 'stalled' | 'socket-error'; readonly detail: string }
  | { readonly why: 'closed' };

export interface ConnectionHandler {
  /** The other side has sent its name. Return why it is refused, which ends the connection; undefined to accept it. */
  greeted(peer: NodeId): string | undefined;
  message(peer: NodeId, bytes: Uint8Array): void;
  /** The connection accepts more messages. */
  drained(): void;
  /** Called once, after all other methods. */
  ended(end: ConnectionEnd): void;
}

interface ConnectionOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly secret?: string | undefined;
}

/** A peer that has sent its hello, and whose proof is missing. */
interface Unproven {
  readonly peer: NodeId;
  readonly expectedProof: Uint8Array;
  readonly ownProof: Uint8Array;
}

export class Connection {
  readonly #socket: Socket;
  readonly #handler: ConnectionHandler;
  readonly #clock: Clock;
  readonly #reader = new FrameReader(MESSAGE_BYTES_MAX);
  readonly #role: Role;
  readonly #secret: string | undefined;
  readonly #hello: Buffer;
  #unproven: Unproven | undefined;
  #peer: NodeId | undefined;
  #ended = false;
  #timer: Timer | undefined;

  constructor(socket: Socket, role: Role, { self, clock, secret }: ConnectionOptions, handler: ConnectionHandler) {
    this.#role = role;
    this.#secret = secret;
    const start = secret === undefined ? [HELLO_MAGIC] : [SECRET_HELLO_MAGIC, Buffer.from(randomBytes(NONCE_BYTES).toString('hex'))];
    this.#hello = Buffer.concat([...start, Buffer.from(self)]);
    this.#socket = socket;
    this.#handler = handler;
    this.#clock = clock;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MILLIS);
    socket.on('data', (bytes: Buffer) => this.#take(bytes));
    socket.on('drain', () => this.#drained());
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const refusal = HUNG_UP.has(error.code) ? this.#likelyRefusal() : undefined;
      this.end({ why: 'socket-error', detail: refusal === undefined ? socketProblem(error, socket) : `${error.message}: ${refusal}` });
    });
    socket.on('close', () => this.#closed());
    this.#timer = clock.after(HELLO_MICROS_MAX, () => this.end({ why: 'hello-timeout', detail: `no hello within ${HELLO_MICROS_MAX} µs` }));
    socket.write(encodeFrame(this.#hello));
  }

  /** The name that the other side has sent. */
  get peer(): NodeId | undefined {
    return this.#peer;
  }

  /** Whether TCP still waits for the first response of the other side. */
  get isConnecting(): boolean {
    return this.#socket.connecting;
  }

  /** Whether the hello has arrived and the socket accepts more data. */
  get ready(): boolean {
    return !this.#ended && this.#peer !== undefined && !this.#socket.writableNeedDrain;
  }

  /** Sends a framed message. It may be lost without notice. */
  write(frame: Uint8Array): void {
    if (this.#ended) return;
    if (this.#socket.write(frame) || this.#timer !== undefined) return;
    this.#timer = this.#clock.after(STALL_MICROS_MAX, () =>
      this.end({ why: 'stalled', detail: `the other side accepted no data for ${STALL_MICROS_MAX} µs` }),
    );
  }

  end(end: ConnectionEnd): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#timer?.cancel();
    this.#socket.destroy();
    this.#handler.ended(end);
  }

  #take(bytes: Uint8Array): void {
    if (this.#ended) return;
    try {
      this.#reader.push(bytes, (payload) => this.#takeFrame(payload));
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.end({ why: 'corrupt-frame', detail: error.message });
    }
  }

  #takeFrame(payload: Uint8Array): void {
    if (this.#ended) return;
    if (this.#peer !== undefined) this.#handler.message(this.#peer, payload);
    else if (this.#unproven === undefined) this.#takeHello(payload);
    else this.#takeProof(payload, this.#unproven);
  }

  #takeHello(payload: Uint8Array): void {
    const hello = parseHello(payload);
    if (hello === undefined) return this.#refuse('the first frame is not the hello of a node');
    const { peer, hasSecret } = hello;
    const secret = this.#secret;
    if (secret === undefined) {
      return hasSecret ? this.#refuse(`the other side requires a shared secret, and this one has none; ${SAME_SECRET}`) : this.#greet(peer);
    }
    if (!hasSecret) return this.#refuse(`the other side has no shared secret, and this one requires it; ${SAME_SECRET}`);
    const isInitiator = this.#role === 'initiator';
    const ownProof = proofOf(secret, this.#role, this.#hello, payload);
    this.#unproven = { peer, ownProof, expectedProof: proofOf(secret, isInitiator ? 'acceptor' : 'initiator', payload, this.#hello) };
    if (isInitiator) this.#socket.write(encodeFrame(ownProof));
  }

  #takeProof(payload: Uint8Array, { peer, expectedProof, ownProof }: Unproven): void {
    if (!isProof(payload, expectedProof)) return this.#refuse(`the other side has a different shared secret; ${SAME_SECRET}`);
    this.#unproven = undefined;
    // Sent only now, so that connecting to a port yields nothing to test guessed secrets against.
    if (this.#role === 'acceptor') this.#socket.write(encodeFrame(ownProof));
    this.#greet(peer);
  }

  #greet(peer: NodeId): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#peer = peer;
    const refusal = this.#handler.greeted(peer);
    if (refusal === undefined) this.#handler.drained();
    else this.#refuse(refusal);
  }

  #refuse(detail: string): void {
    this.end({ why: 'bad-hello', detail });
  }

  #closed(): void {
    const refusal = this.#likelyRefusal();
    if (refusal === undefined) this.end({ why: 'closed' });
    else this.#refuse(refusal);
  }

  /** A node that rejects a certificate or a proof closes the connection without a reason. How far it got is the only hint. */
  #likelyRefusal(): string | undefined {
    if (this.#role === 'acceptor' || this.#peer !== undefined) return undefined;
    const closed = 'the other side closed the connection';
    if (this.#unproven !== undefined) return `${closed}, probably because it has a different shared secret; ${SAME_SECRET}`;
    const { encrypted = false, authorized = false } = this.#socket as Partial<TLSSocket>;
    if (!encrypted) return `${closed} before its hello, perhaps because it uses TLS; ${TLS_OR_NOT}`;
    return authorized
      ? `${closed} after the TLS handshake, probably because it rejects the certificate of this side; ${SAME_AUTHORITY}`
      : `${closed} during the TLS handshake`;
  }

  #drained(): void {
    if (this.#peer === undefined) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#handler.drained();
  }
}

/** Why a connection failed. The messages of OpenSSL name neither TLS nor a remedy. */
export function socketProblem({ message, code = '' }: NodeJS.ErrnoException, socket: Socket): string {
  // Node sets a code here, although its types say Error.
  const rejected: unknown = (socket as Partial<TLSSocket>).authorizationError;
  if (typeof rejected === 'string') return `the TLS certificate of the other side is not accepted (${rejected}); ${SAME_AUTHORITY}`;
  return /wrong version number|ERR_SSL_WRONG_VERSION_NUMBER|packet length too long/i.test(`${code} ${message}`)
    ? `the other side does not use TLS, and this one does; ${TLS_OR_NOT}`
    : message;
}

function parseHello(payload: Uint8Array): { readonly peer: NodeId; readonly hasSecret: boolean } | undefined {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  const startsWith = (magic: Buffer): boolean => bytes.subarray(0, magic.length).equals(magic);
  const hasSecret = startsWith(SECRET_HELLO_MAGIC);
  if (!hasSecret && !startsWith(HELLO_MAGIC)) return undefined;
  const peer = bytes.subarray(hasSecret ? SECRET_HELLO_MAGIC.length + 2 * NONCE_BYTES : HELLO_MAGIC.length).toString('utf8');
  return isNodeName(peer) ? { peer, hasSecret } : undefined;
}

/** Whether a text may be the name of a node: 1 to 256 bytes of printable characters. */
export function isNodeName(name: string): boolean {
  return name.length > 0 && Buffer.byteLength(name) <= NODE_NAME_BYTES_MAX && !/[\p{Cc}\ufffd]/u.test(name);
}
