/**
 * Labelled random streams. Only the seed and the path of labels determine a stream, so an additional draw in one place does not change the
 * draws of another.
 */
import alea from 'seedrandom/lib/alea.js';
import type { Random } from '../core/ports.js';
import type { Seed } from '../core/run.js';

const TWO_32 = 4294967296;

interface Alea {
  /** The next 32 bits, as a signed integer. */
  int32(): number;
}

/** The generator of the stream with this path. */
type Words = (path: string) => Alea;

class Stream implements Random {
  readonly #parent: Stream | undefined;
  readonly #label: string;
  readonly #words: Words;
  // Both are made when they are needed, because many streams are only forked again, and many never draw.
  #knownPath: string | undefined;
  #generator: ReturnType<Words> | undefined;

  constructor(parent: Stream | undefined, label: string, words: Words) {
    this.#parent = parent;
    this.#label = label;
    this.#words = words;
  }

  int(bound: number): number {
    if (!Number.isSafeInteger(bound) || bound < 1) throw new RangeError(`random bound must be an integer from 1 to 2^53 - 1, not ${bound}`);
    if (bound >= TWO_32) return this.#largeInt(bound);
    // Rejection sampling makes all remainders equally likely. Remainders beyond 32 bits are slow, and the first comparison nearly always spares
    // them.
    for (;;) {
      const draw = this.#word();
      if (draw <= TWO_32 - bound || draw < TWO_32 - (TWO_32 % bound)) return (draw >>> 0) % (bound >>> 0);
    }
  }

  #largeInt(bound: number): number {
    if (bound === TWO_32) return this.#word();
    const span = 2 ** 53;
    const limit = span - (span % bound);
    let draw = this.#doubleWord();
    while (draw >= limit) draw = this.#doubleWord();
    return draw % bound;
  }

  between(min: number, max: number): number {
    if (min > max) throw new RangeError(`random range [${min}, ${max}] is empty`);
    return min + this.int(max - min + 1);
  }

  chance(numerator: number, denominator: number): boolean {
    return this.int(denominator) < numerator;
  }

  pick<T>(items: readonly T[]): T {
    if (items.length === 0) throw new RangeError('random pick from no items');
    return items[this.int(items.length)] as T; // the index is below the length
  }

  shuffle<T>(items: readonly T[]): T[] {
    // Fisher and Yates.
    const result = [...items];
    for (let i = result.length - 1; i > 0; i--) {
      const j = this.int(i + 1);
      const held = result[i] as T; // both indices are below the length
      result[i] = result[j] as T;
      result[j] = held;
    }
    return result;
  }

  bytes(length: number): Uint8Array {
    const result = new Uint8Array(length);
    for (let i = 0; i < length; i++) result[i] = this.int(256);
    return result;
  }

  fork(label: string): Random {
    return new Stream(this, label, this.#words);
  }

  #path(): string {
    if (this.#parent === undefined) return this.#label;
    this.#knownPath ??= `${this.#parent.#path()}/${escaped(this.#label)}`;
    return this.#knownPath;
  }

  #word(): number {
    this.#generator ??= this.#words(this.#path());
    return this.#generator.int32() >>> 0;
  }

  #doubleWord(): number {
    const high = this.#word() >>> 11;
    return high * TWO_32 + this.#word();
  }
}

/** Without escaping, a slash inside a label could give two paths the same name. */
const escaped = (label: string): string => (/[%/]/.test(label) ? label.split('%').join('%25').split('/').join('%2F') : label);

const wordsOf = (path: string): Alea => alea(path);

/** The root stream of a run. */
export function randomOf(seed: Seed): Random {
  return new Stream(undefined, String(seed), wordsOf);
}

/**
 * The root stream of a run whose chance is drawn anew from a moment on. Until `isLater` returns true, every stream draws what it would draw for
 * this seed. `nth` selects one of many continuations.
 */
export function redrawnRandomOf(seed: Seed, isLater: () => boolean, nth: number): Random {
  return new Stream(undefined, String(seed), (path) => {
    const before = wordsOf(path);
    let after: Alea | undefined;
    // No label contains a question mark after a slash without an escape, so this is no other stream.
    return { int32: () => (isLater() ? (after ??= wordsOf(`${path}/?${nth}`)) : before).int32() };
  });
}
