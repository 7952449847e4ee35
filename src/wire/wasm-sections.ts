/** The binary format of WebAssembly: its numbers, its blocks, and the sections of a module. */

const HEADER_BYTES = 8;

/** Reads LEB128 numbers and blocks of bytes with a length in front. Throws RangeError at the end of the bytes. */
export class Reader {
  readonly bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  byte(): number {
    return this.bytes.readUInt8(this.at++);
  }

  number(): number {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.byte();
      value += (byte & 127) * weight;
      if (byte < 128) return value;
    }
  }

  block(): Buffer {
    const length = this.number();
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  list<T>(read: () => T): T[] {
    return Array.from({ length: this.number() }, read);
  }

  /** The value of the expression `i32.const N; end`. */
  constant(): number {
    this.at++;
    const value = this.number();
    this.at++;
    return value;
  }
}

export function unsigned(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...unsigned(value >>> 7)];
}

/** By their ids. `start` is the position of the id. */
export type Sections = ReadonlyMap<number, { readonly start: number; readonly content: number; readonly end: number }>;

export function sectionsOf(bytes: Buffer): Sections {
  const sections = new Map<number, { start: number; content: number; end: number }>();
  for (const reader = new Reader(bytes, HEADER_BYTES); reader.at < bytes.length; ) {
    const start = reader.at;
    const id = reader.byte();
    const { length } = reader.block();
    sections.set(id, { start, content: reader.at - length, end: reader.at });
  }
  return sections;
}
