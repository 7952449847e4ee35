/** The packets of MySQL's client/server protocol, and the integers and strings in them. */

const HEADER_BYTES = 4;
/** A packet of this length is continued by the next. */
const PAYLOAD_BYTES_MAX = 0xff_ff_ff;

export const COMMAND = {
  quit: 1,
  initDatabase: 2,
  query: 3,
  ping: 14,
  changeUser: 17,
  prepare: 22,
  execute: 23,
  longData: 24,
  closeStatement: 25,
  resetStatement: 26,
  setOption: 27,
  resetConnection: 31,
} as const;

/** The first byte of a reply. */
export const MARK = { ok: 0, null: 0xfb, end: 0xfe, error: 0xff } as const;

/** The flags with which a result ends. */
export const STATUS = { inTransaction: 1, autocommit: 2, moreResults: 8 } as const;
/** A row may begin with the same byte as the end of a list, but is then longer. */
const END_BYTES_MAX = 8;
/** After the mark and the number of warnings. */
const END_STATUS_AT = 3;

/** By the first byte of a length-encoded integer. */
const INTEGER_BYTES: Readonly<Record<number, number>> = { 0xfc: 2, 0xfd: 3, 0xfe: 8 };

/** Of the first message with all its packets. Undefined until it is complete. */
export function messageLength(bytes: Buffer): number | undefined {
  for (let end = 0; end + HEADER_BYTES <= bytes.length; ) {
    const length = bytes.readUIntLE(end, 3);
    end += HEADER_BYTES + length;
    if (length < PAYLOAD_BYTES_MAX) return end <= bytes.length ? end : undefined;
  }
  return undefined;
}

export const sequenceOf = (message: Buffer): number => message.readUInt8(3);

export function payloadOf(message: Buffer): Buffer {
  const step = HEADER_BYTES + PAYLOAD_BYTES_MAX;
  if (message.length < step) return message.subarray(HEADER_BYTES);
  const starts = Array.from({ length: Math.ceil(message.length / step) }, (_, nth) => nth * step);
  return Buffer.concat(starts.map((start) => message.subarray(start + HEADER_BYTES, start + step)));
}

export function packetsOf(payloads: readonly Buffer[], firstSequence = 0): Buffer {
  const parts: Buffer[] = [];
  let sequence = firstSequence;
  for (const payload of payloads) {
    for (let start = 0; start <= payload.length; start += PAYLOAD_BYTES_MAX) {
      const part = payload.subarray(start, start + PAYLOAD_BYTES_MAX);
      const header = Buffer.of(0, 0, 0, sequence++);
      header.writeUIntLE(part.length, 0, 3);
      parts.push(header, part);
    }
  }
  return Buffer.concat(parts);
}

export const commandOf = (command: number, text = '', encoding: BufferEncoding = 'utf8'): Buffer =>
  Buffer.concat([Buffer.of(command), Buffer.from(text, encoding)]);

export const errorPayload = (code: number, sqlstate: string, message: string): Buffer =>
  Buffer.concat([Buffer.of(MARK.error, code, code >> 8), Buffer.from(`#${sqlstate}${message}`)]);

/** A length-encoded string, or NULL. */
export function encodedString(value: Buffer | null): Buffer {
  if (value === null) return Buffer.of(MARK.null);
  if (value.length < MARK.null) return Buffer.concat([Buffer.of(value.length), value]);
  const length = Buffer.alloc(9, MARK.end);
  length.writeBigUInt64LE(BigInt(value.length), 1);
  return Buffer.concat([length, value]);
}

/** Reads the fields of a payload in their order. */
export class Fields {
  readonly #payload: Buffer;
  #at: number;

  constructor(payload: Buffer, at = 0) {
    this.#payload = payload;
    this.#at = at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#payload.length;
  }

  bytes(length: number): Buffer {
    this.#at += length;
    return this.#payload.subarray(this.#at - length, this.#at);
  }

  /** Unsigned. Missing bytes count as zero. */
  integer(length: number): number {
    return this.bytes(length).reduceRight((sum, byte) => sum * 256 + byte, 0);
  }

  encodedInteger(): number {
    const first = this.integer(1);
    const length = INTEGER_BYTES[first];
    return length === undefined ? first : this.integer(length);
  }

  encodedString(): Buffer {
    return this.bytes(this.encodedInteger());
  }

  /** A value in a row of the text protocol. */
  nullable(): Buffer | null {
    if (this.#payload[this.#at] !== MARK.null) return this.encodedString();
    this.#at++;
    return null;
  }

  terminatedString(): string {
    const end = this.#payload.indexOf(0, this.#at);
    const text = this.bytes((end === -1 ? this.#payload.length : end) - this.#at).toString();
    this.#at++;
    return text;
  }

  rest(): Buffer {
    return this.#payload.subarray(this.#at);
  }
}

export const isEnd = (payload: Buffer): boolean => payload[0] === MARK.end && payload.length <= END_BYTES_MAX;

/** @param payload an OK, or the end of a list */
export function offsetOfStatus(payload: Buffer): number {
  if (isEnd(payload)) return END_STATUS_AT;
  const fields = new Fields(payload, 1);
  // The number of affected rows, and the id of the inserted one.
  fields.encodedInteger();
  fields.encodedInteger();
  return payload.length - fields.rest().length;
}

export const statusIn = (payload: Buffer): number => new Fields(payload, offsetOfStatus(payload)).integer(2);

/** @param first the first packet of the reply to a command that prepares */
export const preparedIn = (first: Buffer): { readonly id: number; readonly columns: number; readonly parameters: number } => ({
  id: first.readUInt32LE(1),
  columns: first.readUInt16LE(5),
  parameters: first.readUInt16LE(7),
});
