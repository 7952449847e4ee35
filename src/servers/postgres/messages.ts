/** The messages of the PostgreSQL protocol, as far as a server in front of another one has to know them. */

const LENGTH_BYTES = 4;
/** What a client asks for before its first message. */
const REQUESTS = { ssl: 80_877_103, gssEncryption: 80_877_104, cancel: 80_877_102 } as const;
const PROTOCOL_3 = 3 << 16;
/** As in PostgreSQL. */
const STARTUP_BYTES_MAX = 10_000;

const withLength = (type: string, body: Uint8Array): Buffer => {
  const head = Buffer.alloc(type.length + LENGTH_BYTES, type, 'latin1');
  head.writeInt32BE(body.length + LENGTH_BYTES, type.length);
  return Buffer.concat([head, body]);
};

const text = (value: string): Buffer => Buffer.from(`${value}\0`);

export const query = (sql: string): Buffer => withLength('Q', text(sql));
export const sync = (): Buffer => withLength('S', Buffer.alloc(0));
export const terminate = (): Buffer => withLength('X', Buffer.alloc(0));
/** CopyData and CopyDone. */
export const copyRows = (rows: string): Buffer => Buffer.concat([withLength('d', Buffer.from(rows)), withLength('c', Buffer.alloc(0))]);
export const copyFail = (reason: string): Buffer => withLength('f', text(reason));

function integer(bytes: 2 | 4, value: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  buffer.writeIntBE(value, 0, bytes);
  return buffer;
}

export const startup = (parameters: Readonly<Record<string, string>>, protocol = PROTOCOL_3): Buffer =>
  withLength('', Buffer.concat([integer(4, protocol), ...Object.entries(parameters).flat().map(text), text('')]));

/** Parse, Bind, Describe, Execute and Sync for one statement, with values and results as text. */
export function queryWithValues(sql: string, values: readonly (string | null)[]): Buffer {
  const [unnamed, none] = [text(''), integer(2, 0)];
  const encoded = values.flatMap((value) =>
    value === null ? [integer(4, -1)] : [integer(4, Buffer.byteLength(value)), Buffer.from(value)],
  );
  return Buffer.concat([
    withLength('P', Buffer.concat([unnamed, text(sql), none])),
    withLength('B', Buffer.concat([unnamed, unnamed, none, integer(2, values.length), ...encoded, none])),
    withLength('D', text('P')),
    withLength('E', Buffer.concat([unnamed, integer(4, 0)])),
    sync(),
  ]);
}

/** An error that ends the connection. */
export const fatal = (code: string, message: string): Buffer =>
  withLength('E', Buffer.concat(['SFATAL', 'VFATAL', `C${code}`, `M${message}`, ''].map(text)));

export interface Message {
  /** The letter of its type. A client's first messages have none, and are `ssl`, `gss`, `cancel` or `begin`. Nothing follows `invalid`. */
  readonly type: string;
  readonly message: Buffer;
}

/** Reads the fields of a message in their order. A message that is too short gives empty fields, and PostgreSQL rejects it. */
export class Fields {
  readonly #message: Buffer;
  #at: number;

  constructor({ type, message }: Message) {
    this.#message = message;
    this.#at = (type.length === 1 ? 1 : 0) + LENGTH_BYTES;
  }

  integer(bytes: 2 | 4): number {
    this.#at += bytes;
    return this.#at > this.#message.length ? 0 : this.#message.readIntBE(this.#at - bytes, bytes);
  }

  string(): string {
    const [start, end] = [this.#at, this.#message.indexOf(0, this.#at)];
    this.#at = end < 0 ? this.#message.length : end + 1;
    return this.#message.toString('utf8', start, end);
  }

  /** Strings up to an empty one. */
  strings(): string[] {
    const strings: string[] = [];
    for (let next = this.string(); next !== ''; next = this.string()) strings.push(next);
    return strings;
  }

  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.integer(2) & 0xffff; left > 0; left--) items.push(read());
    return items;
  }

  /** The columns of a row, or the parameters of a statement. */
  values(): (Buffer | null)[] {
    return this.list(() => {
      const length = this.integer(4);
      if (length < 0) return null;
      this.#at += length;
      return this.#message.subarray(this.#at - length, this.#at);
    });
  }
}

/** What the message `begin` says. */
export function startupOf(message: Message): { readonly protocol: number; readonly parameters: Record<string, string> } {
  const fields = new Fields(message);
  const protocol = fields.integer(4);
  const entries: [string, string][] = [];
  for (let name = fields.string(); name !== ''; name = fields.string()) entries.push([name, fields.string()]);
  return { protocol, parameters: Object.fromEntries(entries) };
}

export interface ServerError {
  /** The SQLSTATE. */
  readonly code: string;
  readonly message: string;
  /** The character of the SQL at which it was found, from 1. */
  readonly position: number | undefined;
}

export function errorIn(message: Message): ServerError {
  const fields = new Map(new Fields(message).strings().map((field) => [field[0], field.slice(1)]));
  return { code: fields.get('C') ?? '', message: fields.get('M') ?? '', position: fields.has('P') ? Number(fields.get('P')) : undefined };
}

/** The first error in the answers of a server. */
export function errorOf(answers: Uint8Array): ServerError | undefined {
  const error = new MessageReader('server').read(answers).find(({ type }) => type === 'E');
  return error && errorIn(error);
}

/** Cuts the bytes of a connection into messages. Those before the session begins have no type. */
export class MessageReader {
  #rest: Buffer = Buffer.alloc(0);
  #hasBegun: boolean;

  /** @param sender a server's messages all have a type. */
  constructor(sender: 'client' | 'server' = 'client') {
    this.#hasBegun = sender === 'server';
  }

  /** The messages that are complete with these bytes. */
  read(bytes: Uint8Array): readonly Message[] {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    const messages: Message[] = [];
    for (;;) {
      const typeBytes = this.#hasBegun ? 1 : 0;
      if (this.#rest.length < typeBytes + LENGTH_BYTES) return messages;
      const length = typeBytes + this.#rest.readInt32BE(typeBytes);
      if (length < typeBytes + LENGTH_BYTES || (!this.#hasBegun && length > STARTUP_BYTES_MAX)) {
        return [...messages, { type: 'invalid', message: this.#rest }];
      }
      if (this.#rest.length < length) return messages;
      const message = this.#rest.subarray(0, length);
      this.#rest = this.#rest.subarray(length);
      messages.push({ type: this.#hasBegun ? String.fromCharCode(message[0] ?? 0) : this.#first(message), message });
    }
  }

  #first(message: Buffer): string {
    const code = message.length >= 2 * LENGTH_BYTES ? message.readInt32BE(LENGTH_BYTES) : 0;
    if (code === REQUESTS.ssl) return 'ssl';
    if (code === REQUESTS.gssEncryption) return 'gss';
    if (code === REQUESTS.cancel) return 'cancel';
    this.#hasBegun = true;
    return 'begin';
  }
}

const READY = 'Z'.charCodeAt(0);
const READY_BYTES = 1 + LENGTH_BYTES + 1;

/** How a command has left its session, from the last of its answers. Undefined while more messages of the client belong to it. */
export function statusAfter(answers: Uint8Array): 'idle' | 'in a transaction' | undefined {
  const last = answers.subarray(-READY_BYTES);
  if (last.length < READY_BYTES || last[0] !== READY || last[LENGTH_BYTES] !== READY_BYTES - 1) return undefined;
  return last[READY_BYTES - 1] === 'I'.charCodeAt(0) ? 'idle' : 'in a transaction';
}
