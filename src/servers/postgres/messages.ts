/** The messages of the PostgreSQL protocol, as far as a server in front of another one has to know them. */

const LENGTH_BYTES = 4;
/** What a client asks for before its first message. */
const REQUESTS = { ssl: 80_877_103, gssEncryption: 80_877_104, cancel: 80_877_102 } as const;

const withLength = (type: string, body: Uint8Array): Buffer => {
  const head = Buffer.alloc(type.length + LENGTH_BYTES, type, 'latin1');
  head.writeInt32BE(body.length + LENGTH_BYTES, type.length);
  return Buffer.concat([head, body]);
};

const text = (value: string): Buffer => Buffer.from(`${value}\0`);

export const query = (sql: string): Buffer => withLength('Q', text(sql));
export const sync = (): Buffer => withLength('S', Buffer.alloc(0));

/** Cuts the bytes of a connection into messages. Those before the session begins have no type. */
export class MessageReader {
  #rest: Buffer = Buffer.alloc(0);
  #hasBegun = false;

  /** @returns complete messages. `type` is `begin` for the one that begins the session. */
  read(bytes: Uint8Array): readonly { readonly type: string; readonly message: Buffer }[] {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    const messages: { readonly type: string; readonly message: Buffer }[] = [];
    for (;;) {
      const typeBytes = this.#hasBegun ? 1 : 0;
      if (this.#rest.length < typeBytes + LENGTH_BYTES) return messages;
      const length = typeBytes + this.#rest.readInt32BE(typeBytes);
      if (this.#rest.length < length) return messages;
      const message = this.#rest.subarray(0, length);
      this.#rest = this.#rest.subarray(length);
      messages.push({ type: this.#hasBegun ? String.fromCharCode(message[0] ?? 0) : this.#first(message), message });
    }
  }

  #first(message: Buffer): string {
    const code = message.length >= 2 * LENGTH_BYTES ? message.readInt32BE(LENGTH_BYTES) : 0;
    if (code === REQUESTS.ssl || code === REQUESTS.gssEncryption) return 'encrypt';
    if (code === REQUESTS.cancel) return 'cancel';
    this.#hasBegun = true;
    return 'begin';
  }
}

const endOf = (message: Buffer, from: number): number => message.indexOf(0, from);

/** The SQL of a message, for the log. Undefined for messages without. */
export function sqlOf(type: string, message: Buffer): string | undefined {
  const start = type === 'Q' ? 1 + LENGTH_BYTES : type === 'P' ? endOf(message, 1 + LENGTH_BYTES) + 1 : undefined;
  return start === undefined ? undefined : message.toString('utf8', start, endOf(message, start));
}

/** Where the name of a prepared statement begins in a message, by its type. */
const STATEMENT_AT: Readonly<Record<string, (message: Buffer) => number | undefined>> = {
  P: () => 1 + LENGTH_BYTES,
  B: (message) => endOf(message, 1 + LENGTH_BYTES) + 1,
  C: (message) => (message[1 + LENGTH_BYTES] === 'S'.charCodeAt(0) ? 2 + LENGTH_BYTES : undefined),
  D: (message) => (message[1 + LENGTH_BYTES] === 'S'.charCodeAt(0) ? 2 + LENGTH_BYTES : undefined),
};

/** Gives the prepared statements of each connection names of their own, because all connections share one session. */
export function withOwnStatements(type: string, message: Buffer, connection: number): Buffer {
  const at = STATEMENT_AT[type]?.(message);
  if (at === undefined || message[at] === 0) return message;
  return withLength(type, Buffer.concat([message.subarray(1 + LENGTH_BYTES, at), Buffer.from(`${connection}/`), message.subarray(at)]));
}

const READY = 'Z'.charCodeAt(0);
const READY_BYTES = 1 + LENGTH_BYTES + 1;

/** How a command has left its session, from the last of its answers. Undefined while more messages of the client belong to it. */
export function statusAfter(answers: Uint8Array): 'idle' | 'in a transaction' | undefined {
  const last = answers.subarray(-READY_BYTES);
  if (last.length < READY_BYTES || last[0] !== READY || last[LENGTH_BYTES] !== READY_BYTES - 1) return undefined;
  return last[READY_BYTES - 1] === 'I'.charCodeAt(0) ? 'idle' : 'in a transaction';
}
