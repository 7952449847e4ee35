/** The transport of one process: its end of the datagram network. */
import { MESSAGE_BYTES_MAX, type MessageHandler, type NodeId, PortError, type Transport } from '../../core/ports.js';
import type { Process } from '../kernel/process.js';

export class Endpoint implements Transport {
  readonly self: NodeId;
  #handler: MessageHandler | undefined;
  #closed = false;

  constructor(
    readonly owner: Process,
    readonly sendBytes: (to: NodeId, bytes: Uint8Array) => void,
  ) {
    this.self = owner.node;
  }

  get listening(): boolean {
    return this.owner.alive && !this.#closed && this.#handler !== undefined;
  }

  send(to: NodeId, bytes: Uint8Array): void {
    if (this.#closed) throw new PortError('closed', `transport of ${this.self} is closed`);
    if (!(bytes instanceof Uint8Array)) throw new PortError('invalid-argument', `a message is a Uint8Array, not ${typeof bytes}`);
    if (bytes.length > MESSAGE_BYTES_MAX) {
      throw new PortError('too-large', `message of ${bytes.length} bytes to ${to}; the most is ${MESSAGE_BYTES_MAX}`);
    }
    this.sendBytes(to, bytes);
  }

  listen(handler: MessageHandler): void {
    if (this.#closed) throw new PortError('closed', `transport of ${this.self} is closed`);
    if (this.#handler !== undefined) throw new PortError('in-use', `transport of ${this.self} has a handler already`);
    this.#handler = handler;
  }

  deliver(from: NodeId, bytes: Uint8Array): void {
    this.#handler?.(from, bytes);
  }

  close(): Promise<void> {
    this.#closed = true;
    return Promise.resolve();
  }
}
