/** The time and randomness that a run takes from `ctx`. They are stored with its next call, so that a repeat computes the same argument. */
import type { Random } from '../../core/ports.js';
import type { Json } from '../values/json.js';

/** Gives what an earlier run got at this place if that has asked the same, and else the result of `take`. */
export type Input = <T extends Json>(question: string, take: () => T) => T;

type Answer = readonly [question: string, value: Json];

/** Of the inputs before one call, as JSON. Later ones are not repeated. */
const TEXT_LENGTH_MAX = 250_000;

/** Those between two calls. */
export class RecordedInputs {
  readonly #earlier: readonly Answer[];
  readonly #texts: string[] = [];
  #length = 0;
  #count = 0;

  /** @param earlier the `text` of an earlier run */
  constructor(earlier = '[]') {
    this.#earlier = JSON.parse(earlier) as readonly Answer[];
  }

  /** Undefined if there are none. */
  get text(): string | undefined {
    return this.#texts.length === 0 ? undefined : `[${this.#texts.join()}]`;
  }

  next<T extends Json>(question: string, take: () => T): T {
    const [asked, answer] = this.#earlier[this.#count++] ?? [];
    const value = asked === question ? (answer as T) : take();
    if (this.#length > TEXT_LENGTH_MAX) return value;
    const text = JSON.stringify([question, value]);
    this.#length += text.length + 1;
    if (this.#length <= TEXT_LENGTH_MAX) this.#texts.push(text);
    return value;
  }
}

export function recordedRandom(random: Random, input: Input): Random {
  const places = (items: readonly unknown[]): number[] => [...items.keys()];
  return {
    int: (bound) => input(`int ${bound}`, () => random.int(bound)),
    between: (min, max) => input(`between ${min} ${max}`, () => random.between(min, max)),
    chance: (numerator, denominator) => input(`chance ${numerator} ${denominator}`, () => random.chance(numerator, denominator)),
    pick: <T>(items: readonly T[]) => items[input(`pick ${items.length}`, () => random.pick(places(items)))] as T,
    shuffle: <T>(items: readonly T[]) => input(`shuffle ${items.length}`, () => random.shuffle(places(items))).map((at) => items[at] as T),
    bytes: (length) => Uint8Array.from(input(`bytes ${length}`, () => [...random.bytes(length)])),
    fork: (label) => recordedRandom(random.fork(label), input),
  };
}
