/**
 * A TCP connection between two nodes. Each side first sends its name (the hello) and then messages, each as a frame (`frame.ts`). Anything
 * else ends the connection.
 */
import type { Socket } from 'node:net';
import { encodeFrame, FrameError, FrameReader } from '../core/frame.js';
import { type Clock, MESSAGE_BYTES_MAX, type Micros, type NodeId, type Timer } from '../core/ports.js';

const NODE_NAME_BYTES_MAX = 256;
const HELLO_MAGIC = Buffer.from('kelpie/1 ');
/** Time limit for the hello of the other side, connecting included. */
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

export class Connection {
  readonly #socket: Socket;
  readonly #handler: ConnectionHandler;
  readonly #clock: Clock;
  readonly #reader = new FrameReader(MESSAGE_BYTES_MAX);
  #peer: NodeId | undefined;
  #ended = false;
  #timer: Timer | undefined;

  constructor(socket: Socket, self: NodeId, clock: Clock, handler: ConnectionHandler) {
    this.#socket = socket;
    this.#handler = handler;
    this.#clock = clock;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MILLIS);
    socket.on('data', (bytes) => this.#take(bytes));
    socket.on('drain', () => this.#drained());
    socket.on('error', (error: NodeJS.ErrnoException) => this.end({ why: 'socket-error', detail: socketProblem(error) }));
    socket.on('close', () => this.end({ why: 'closed' }));
    this.#timer = clock.after(HELLO_MICROS_MAX, () => this.end({ why: 'hello-timeout', detail: `no hello within ${HELLO_MICROS_MAX} µs` }));
    socket.write(encodeFrame(Buffer.concat([HELLO_MAGIC, Buffer.from(self)])));
  }

  /** The name that the other side has sent. */
  get peer(): NodeId | undefined {
    return this.#peer;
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
    if (this.#peer !== undefined) {
      this.#handler.message(this.#peer, payload);
      return;
    }
    const peer = nameInHello(payload);
    if (peer === undefined) {
      this.end({ why: 'bad-hello', detail: 'the first frame is not the hello of a node' });
      return;
    }
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#peer = peer;
    const refusal = this.#handler.greeted(peer);
    if (refusal === undefined) this.#handler.drained();
    else this.end({ why: 'bad-hello', detail: refusal });
  }

  #drained(): void {
    if (this.#peer === undefined) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#handler.drained();
  }
}

/** What OpenSSL says when the other side speaks no TLS names a version that nobody has chosen. */
export const socketProblem = ({ message, code = '' }: NodeJS.ErrnoException): string =>
  /wrong version number|ERR_SSL_WRONG_VERSION_NUMBER|packet length too long/i.test(`${code} ${message}`)
    ? 'the other side does not use TLS, and this one does; give both the setting tls, or neither'
    : message;

function nameInHello(payload: Uint8Array): NodeId | undefined {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  if (!bytes.subarray(0, HELLO_MAGIC.length).equals(HELLO_MAGIC)) return undefined;
  const name = bytes.subarray(HELLO_MAGIC.length).toString('utf8');
  return isNodeName(name) ? name : undefined;
}

/** Whether a text may be the name of a node: 1 to 256 bytes of printable characters. */
export function isNodeName(name: string): boolean {
  return name.length > 0 && Buffer.byteLength(name) <= NODE_NAME_BYTES_MAX && !/[\p{Cc}\ufffd]/u.test(name);
}
