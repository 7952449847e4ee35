/**
 * The strings and model values of a spec. TLC does not order them by their letters, but by when it has first met their text. It reads the
 * configuration, then every word of every module, and only then the contents of the modules' strings.
 */
import type { Module } from '../model-checkers/tla/syntax.js';
import { Atom, mixed } from './values.js';

const CONTROLS: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', f: '\f' };

/** The contents of a string token. */
export const unquoted = (literal: string): string => literal.slice(1, -1).replaceAll(/\\(.)/g, (_, char: string) => CONTROLS[char] ?? char);

/** The rank of all strings that are ordered by their letters. */
const LAST_RANK = 2 ** 29;

export class Atoms {
  readonly #ranks = new Map<string, number>();
  readonly #strings = new Map<string, Atom>();
  readonly #modelValues = new Map<string, Atom>();
  #isFrozen = false;

  /** Gives this text the next place in the order, unless it has one. */
  meet(text: string): number {
    if (!this.#ranks.has(text) && !this.#isFrozen) this.#ranks.set(text, this.#ranks.size);
    return this.#ranks.get(text) ?? LAST_RANK;
  }

  meetWords({ tokens }: Module): void {
    for (const { text } of tokens) this.meet(text);
  }

  meetStrings({ tokens }: Module): void {
    for (const { text, kind } of tokens) if (kind === 'literal' && text.startsWith('"')) this.meet(unquoted(text));
  }

  /** Later strings are ordered by their letters, so that one run cannot change the order in the next one. */
  freeze(): void {
    this.#isFrozen = true;
  }

  /** The first call for a text decides its kind. */
  string(text: string, kind: 'string' | 'named' = 'string'): Atom {
    return this.#strings.get(text) ?? this.#add(this.#strings, text, kind);
  }

  modelValue(name: string): Atom {
    return this.#modelValues.get(name) ?? this.#add(this.#modelValues, name, 'model');
  }

  #add(known: Map<string, Atom>, text: string, kind: Atom['kind']): Atom {
    let hash = kind.length;
    for (let at = 0; at < text.length; at++) hash = mixed(hash, text.charCodeAt(at));
    const atom = new Atom(text, kind, this.meet(text), hash);
    known.set(text, atom);
    return atom;
  }
}
