/** Takes the arguments of a command one by one. Errors are worded as the real server words them. */
import { ReplyError } from './reply.js';

const INT64_MAX = 2n ** 63n - 1n;

export const syntaxError = (): ReplyError => new ReplyError('ERR syntax error');

/** Whether a result fits into the integers of Redis. */
export const isInt64 = (value: bigint): boolean => value >= -INT64_MAX - 1n && value <= INT64_MAX;

/** The integer that a text holds in its only valid form. */
export function int64(text: string): bigint | undefined {
  if (!/^(0|-?[1-9]\d{0,18})$/.test(text)) return undefined;
  const value = BigInt(text);
  return isInt64(value) ? value : undefined;
}

export function float(text: string): number | undefined {
  if (/^[+-]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined;
}

export class Arguments {
  readonly #words: readonly string[];
  #position = 0;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  /** How many are left. */
  get left(): number {
    return this.#words.length - this.#position;
  }

  next(): string {
    const word = this.#words[this.#position++];
    if (word === undefined) throw syntaxError();
    return word;
  }

  rest(): readonly string[] {
    const words = this.#words.slice(this.#position);
    this.#position = this.#words.length;
    return words;
  }

  take(count: number): readonly string[] {
    return Array.from({ length: count }, () => this.next());
  }

  /** Takes the next argument if it is one of these options. */
  option<Name extends string>(...names: readonly Name[]): Name | undefined {
    const word = this.#words[this.#position]?.toUpperCase();
    const found = names.find((name) => name === word);
    if (found !== undefined) this.#position++;
    return found;
  }

  /** Throws a syntax error if anything is left. */
  end(): void {
    if (this.left > 0) throw syntaxError();
  }

  bigint(): bigint {
    const value = int64(this.next());
    if (value === undefined) throw new ReplyError('ERR value is not an integer or out of range');
    return value;
  }

  integer(): number {
    return Number(this.bigint());
  }

  /** An integer that is not negative, for what has an error of its own. */
  count(message = 'ERR value is out of range, must be positive'): number {
    const value = Number(int64(this.next()) ?? -1);
    if (value < 0) throw new ReplyError(message);
    return value;
  }

  float(message = 'ERR value is not a valid float'): number {
    const value = float(this.next());
    if (value === undefined) throw new ReplyError(message);
    return value;
  }
}
