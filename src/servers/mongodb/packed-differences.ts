/** Compares two lists of packed documents by position. It makes no object for those that are equal, which are nearly all of a large collection. */

/** Each side is the BSON of a document as a string of its bytes, or undefined after the end of its list. */
export interface Difference {
  readonly position: number;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

class Cursor {
  readonly #bytes: Buffer;
  #start = 0;
  #end = 0;

  constructor(packed: string) {
    this.#bytes = Buffer.from(packed, 'base64');
  }

  get document(): string | undefined {
    return this.#start === this.#end ? undefined : this.#bytes.toString('latin1', this.#start, this.#end);
  }

  /** False at the end. */
  advance(): boolean {
    this.#start = this.#end;
    if (this.#end < this.#bytes.length) this.#end += this.#bytes.readInt32LE(this.#end);
    return this.#start < this.#end;
  }

  equals(other: Cursor): boolean {
    const length = this.#end - this.#start;
    if (length !== other.#end - other.#start) return false;
    // For short documents, a call of `Buffer.compare` takes longer.
    for (let at = 0; at < length; at++) if (this.#bytes[this.#start + at] !== other.#bytes[other.#start + at]) return false;
    return true;
  }
}

/** `count` is the length of the first list. */
export function differencesOf(before: string, after: string): { readonly count: number; readonly differences: readonly Difference[] } {
  const first = new Cursor(before);
  const second = new Cursor(after);
  const differences: Difference[] = [];
  let count = 0;
  for (let position = 0; ; position++) {
    const hasFirst = first.advance();
    const hasSecond = second.advance();
    if (!hasFirst && !hasSecond) return { count, differences };
    if (hasFirst) count++;
    if (!first.equals(second)) differences.push({ position, before: first.document, after: second.document });
  }
}
