/**
 * An automaton that accepts the behaviours of a temporal formula. A node is the set of formulas that the rest of a behaviour must satisfy. A
 * move may postpone some `<>F`, and an accepted run postpones none forever. Fairness stays outside of the nodes, which it would multiply: each
 * such conjunct is a pair of Streett, "if the trigger occurs infinitely often, so does the response".
 */
import { type Formula, not, operandsOf } from './temporal.js';
import { itemAt } from './values.js';

/** Has `1` at the index of each condition that a step satisfies. */
export type Valuation = string;

/** The masks have one bit for each pair, and for each `<>F`. */
export interface Move {
  readonly node: number;
  readonly triggers: bigint;
  readonly responses: bigint;
}

interface Pair {
  readonly trigger: Formula;
  readonly response: Formula;
}

/** One way to satisfy formulas: what is left for the next step, and which of that is a postponed `<>F`. */
interface Cover {
  readonly next: bigint;
  readonly postponed: bigint;
}

const TRUE: Formula = { kind: 'and', parts: [] };
const MET: readonly Cover[] = [{ next: 0n, postponed: 0n }];

const isPlain = (formula: Formula): boolean =>
  formula.kind === 'condition' || ((formula.kind === 'and' || formula.kind === 'or') && formula.parts.every(isPlain));

/** For a formula that is not temporal. */
function holds(formula: Formula, valuation: Valuation): boolean {
  if (formula.kind === 'condition') return (valuation[formula.index] === '1') === formula.isTrue;
  return formula.kind === 'and'
    ? formula.parts.every((part) => holds(part, valuation))
    : formula.parts.some((part) => holds(part, valuation));
}

/** The `P` of `[]<>P`, if it is not temporal. */
function recurring(formula: Formula): Formula | undefined {
  const [inner] = formula.kind === 'always' ? formula.parts : [];
  const [plain] = inner?.kind === 'eventually' ? inner.parts : [];
  return plain !== undefined && isPlain(plain) ? plain : undefined;
}

function pairOf(formula: Formula): Pair | undefined {
  const [first = formula, second, third] = operandsOf('or', formula);
  const trigger = second === undefined ? TRUE : recurring(not(first));
  const response = recurring(second ?? first);
  return third === undefined && trigger !== undefined && response !== undefined ? { trigger, response } : undefined;
}

/** Leaves out each cover that demands all that another one does. */
const weakest = (covers: readonly Cover[]): readonly Cover[] =>
  covers.filter(({ next, postponed }, at) =>
    covers.every((other, nth) => {
      const isImplied = (other.next & ~next) === 0n && (other.postponed & ~postponed) === 0n;
      return !isImplied || (nth >= at && other.next === next && other.postponed === postponed);
    }),
  );

const both = (some: readonly Cover[], others: readonly Cover[]): readonly Cover[] =>
  weakest(some.flatMap((one) => others.map((other) => ({ next: one.next | other.next, postponed: one.postponed | other.postponed }))));

export class Tableau {
  readonly #pairs: readonly Pair[];
  /** The formulas that a node may have, each with its bit. */
  readonly #bits = new Map<Formula, bigint>();
  /** All of those bits. */
  readonly #promises: bigint;
  readonly #nodes: bigint[];
  readonly #moves: Map<Valuation, readonly Move[]>[] = [];

  /** Node 0 is the first. */
  constructor(conjuncts: readonly Formula[]) {
    this.#pairs = conjuncts.flatMap((conjunct) => pairOf(conjunct) ?? []);
    const whole: Formula = { kind: 'and', parts: conjuncts.filter((conjunct) => pairOf(conjunct) === undefined) };
    const number = (formula: Formula): void => {
      if (formula === whole || formula.kind === 'always' || formula.kind === 'eventually')
        this.#bits.set(formula, this.#bits.get(formula) ?? 1n << BigInt(this.#pairs.length + this.#bits.size));
      if (formula.kind !== 'condition') formula.parts.forEach(number);
    };
    number(whole);
    this.#promises = this.#bits.values().reduce((mask, bit) => mask | bit, 0n);
    this.#nodes = [this.#bits.get(whole) ?? 0n];
  }

  movesOf(node: number, valuation: Valuation): readonly Move[] {
    const known = (this.#moves[node] ??= new Map());
    const moves = known.get(valuation) ?? this.#find(itemAt(this.#nodes, node), valuation);
    known.set(valuation, moves);
    return moves;
  }

  #find(node: bigint, valuation: Valuation): readonly Move[] {
    let triggers = this.#promises;
    let responses = 0n;
    for (const [at, { trigger, response }] of this.#pairs.entries()) {
      if (holds(trigger, valuation)) triggers |= 1n << BigInt(at);
      if (holds(response, valuation)) responses |= 1n << BigInt(at);
    }
    let covers = MET;
    for (const [formula, bit] of this.#bits) if ((node & bit) !== 0n) covers = both(covers, this.#covers(formula, valuation));
    return covers.map(({ next, postponed }) => {
      if (!this.#nodes.includes(next)) this.#nodes.push(next);
      return { node: this.#nodes.indexOf(next), triggers, responses: responses | (this.#promises & ~postponed) };
    });
  }

  #covers(formula: Formula, valuation: Valuation): readonly Cover[] {
    if (formula.kind === 'condition') return holds(formula, valuation) ? MET : [];
    const parts = formula.parts.map((part) => this.#covers(part, valuation));
    const bit = this.#bits.get(formula) ?? 0n;
    switch (formula.kind) {
      case 'and':
        return parts.reduce(both, MET);
      case 'or':
        return weakest(parts.flat());
      case 'always':
        return both(parts.flat(), [{ next: bit, postponed: 0n }]);
      case 'eventually':
        return weakest([...parts.flat(), { next: bit, postponed: bit }]);
    }
  }
}
