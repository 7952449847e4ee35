/** A connection of a relay to its server, through a Unix socket. */
import net from 'node:net';

export type MessageLength = (bytes: Buffer) => number | undefined;

/** Collects bytes until they are whole messages. */
export class Messages {
  readonly #lengthOf: MessageLength;
  #input: Buffer = Buffer.alloc(0);
  /** Free bytes of our own behind the input, so that a long message is not copied for each of its parts. */
  #room = 0;

  constructor(lengthOf: MessageLength) {
    this.#lengthOf = lengthOf;
  }

  add(bytes: Buffer): void {
    const before = this.#input;
    const length = before.length + bytes.length;
    if (before.length === 0) {
      this.#input = bytes;
      this.#room = 0;
    } else if (bytes.length <= this.#room) {
      this.#input = Buffer.from(before.buffer, before.byteOffset, length);
      this.#room -= bytes.copy(this.#input, before.length);
    } else {
      this.#input = Buffer.concat([before, bytes], 2 * length).subarray(0, length);
      this.#room = length;
    }
  }

  take(): Buffer | undefined {
    const length = this.#lengthOf(this.#input);
    if (length === undefined) return undefined;
    const message = this.#input.subarray(0, length);
    this.#input = this.#input.subarray(length);
    return message;
  }

  /** Adds the bytes, and takes all whole messages. */
  in(bytes: Buffer): readonly Buffer[] {
    this.add(bytes);
    const messages: Buffer[] = [];
    for (let message = this.take(); message !== undefined; message = this.take()) messages.push(message);
    return messages;
  }
}

class WireClosed extends Error {
  constructor() {
    super('the private server has died or closed a connection, perhaps for lack of memory or disk space; run the command again');
  }
}

export class Wire {
  readonly #socket: net.Socket;
  readonly #messages: Messages;
  #wake: (() => void) | undefined;

  private constructor(socket: net.Socket, lengthOf: MessageLength) {
    this.#socket = socket;
    this.#messages = new Messages(lengthOf);
    socket.on('close', () => this.#wake?.());
    socket.on('data', (bytes: Buffer) => {
      this.#messages.add(bytes);
      this.#wake?.();
    });
  }

  /** Rejects with `WireClosed` if nothing listens there. */
  static connect(path: string, lengthOf: MessageLength): Promise<Wire> {
    return new Promise((resolve, reject) => {
      const socket = net.connect(path, () => resolve(new Wire(socket, lengthOf)));
      socket.on('error', () => reject(new WireClosed()));
    });
  }

  write(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /** The next message, for one reader at a time. Rejects with `WireClosed`. */
  async read(): Promise<Buffer> {
    for (;;) {
      const message = this.#messages.take();
      if (message !== undefined) return message;
      if (this.#socket.destroyed) throw new WireClosed();
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  close(): void {
    this.#socket.destroy();
  }
}
