/**
 * Probes count what a run does with each condition and block of a file. Each has three counters: true or entered, false, and a comparison of
 * equal operands. They tell which branches a storm reaches, and in which of its seeds a mutant can change a value.
 */
import { MagicString } from 'magic-string';
import type { Node } from 'oxc-parser';

export const TRUE = 0;
export const FALSE = 1;
export const EQUAL = 2;
const COUNTERS_PER_PROBE = 3;

const COMPARISONS: Readonly<Record<string, string>> = { '<': '__less', '<=': '__atMost', '>': '__greater', '>=': '__atLeast' };

/** The global functions that probed code calls. */
export function probeFunctions(hits: Uint32Array): Readonly<Record<string, unknown>> {
  const hit = (counter: number): void => {
    hits[counter] = (hits[counter] ?? 0) + 1;
  };
  const seen = <T>(probe: number, value: T): T => {
    hit(probe + (value ? TRUE : FALSE));
    return value;
  };
  const compared =
    (compare: (a: number, b: number) => boolean) =>
    (probe: number, a: number, b: number): boolean => {
      if (a === b) hit(probe + EQUAL);
      return seen(probe, compare(a, b));
    };
  return {
    __hit: hit,
    __seen: seen,
    __less: compared((a, b) => a < b),
    __atMost: compared((a, b) => a <= b),
    __greater: compared((a, b) => a > b),
    __atLeast: compared((a, b) => a >= b),
  };
}

/** The probes of one file. */
export class Probes {
  readonly #first: number;
  readonly #counters = new Map<Node, number>();

  /** @param first the first counter that no other file uses */
  constructor(first: number) {
    this.#first = first;
  }

  get nextCounter(): number {
    return this.#first + COUNTERS_PER_PROBE * this.#counters.size;
  }

  /** The first counter of the probe of an expression, a block or a case. */
  at(node: Node): number {
    const counter = this.#counters.get(node) ?? this.nextCounter;
    this.#counters.set(node, counter);
    return counter;
  }

  insertInto(source: string): string {
    const probed = new MagicString(source);
    const innerFirst = [...this.#counters].sort(([a], [b]) => a.end - a.start - (b.end - b.start));
    for (const [node, counter] of innerFirst) {
      if (node.type === 'BlockStatement') probed.appendLeft(node.start + 1, `__hit(${counter});`);
      else if (node.type === 'SwitchCase') probed.prependRight(node.consequent[0]?.start ?? node.end, `__hit(${counter});`);
      else if (node.type === 'BinaryExpression' && node.operator in COMPARISONS) {
        const operator = source.indexOf(node.operator, node.left.end);
        probed.update(operator, operator + node.operator.length, ',');
        probed.prependRight(node.start, ` ${COMPARISONS[node.operator]}(${counter},`).appendLeft(node.end, ')');
      } else probed.prependRight(node.start, ` __seen(${counter},`).appendLeft(node.end, ')');
    }
    return probed.toString();
  }
}
