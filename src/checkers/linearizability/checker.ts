/**
 * Decides whether a history is linearizable: whether its operations have an order that respects real time and that the sequential
 * specification allows. Its parts take turns in rounds with growing bounds, so a part that is plainly wrong is found before a hard one uses up
 * all steps.
 */
import { DeadEnds } from './dead-ends.js';
import { type LongestOrder, OrderSearch, type Part } from './order-search.js';
import type { HistoryOperation, SequentialModel } from './sequential-model.js';

export type Linearizability<Input, Output> =
  | { readonly verdict: 'yes'; readonly steps: number }
  | ({ readonly verdict: 'no'; readonly steps: number; readonly part: string } & LongestOrder<Input, Output>)
  /** The search reached its bound in this part. */
  | { readonly verdict: 'unknown'; readonly steps: number; readonly part: string };

export interface LinearizabilityBounds {
  /** Placements tried over all parts. The search for an explanation may try some more. */
  readonly stepsMax: number;
}

const LINEARIZABILITY_BOUNDS: LinearizabilityBounds = { stepsMax: 5_000_000 };

/** Steps for each operation of a part in the first round, and how much more each round allows. */
const FIRST_ROUND_STEPS = 4;
const ROUND_FACTOR = 2;
/** A search without pruning may take so many steps at first, and for each operation that it has placed. */
const PLAIN_STEPS_FIRST = 32;
const PLAIN_STEPS_EACH = 2;
/** The share of an eager search in the steps. */
const EAGER_ONE_IN = 3;
/** Steps that the search for a clearer explanation may take beyond those of the verdict. It finds one soon or takes very long. */
const EXPLANATION_STEPS_MAX = 200_000;

/** Throws RangeError if an operation returned before it was called. */
export function checkLinearizability<State, Input, Output>(
  history: readonly HistoryOperation<Input, Output>[],
  model: SequentialModel<State, Input, Output>,
  { stepsMax }: LinearizabilityBounds = LINEARIZABILITY_BOUNDS,
): Linearizability<Input, Output> {
  const decision = decide(history, model, stepsMax);
  if (decision.verdict !== 'no') return decision;
  const { search, ...failure } = decision;
  return { ...failure, ...search.explanation(stepsMax) };
}

/** False also at the bound. It spends no steps on an explanation. */
export const isLinearizable = <State, Input, Output>(
  history: readonly HistoryOperation<Input, Output>[],
  model: SequentialModel<State, Input, Output>,
  stepsMax: number,
): boolean => decide(history, model, stepsMax).verdict === 'yes';

type Decision<State, Input, Output> =
  | Exclude<Linearizability<Input, Output>, { readonly verdict: 'no' }>
  | { readonly verdict: 'no'; readonly steps: number; readonly part: string; readonly search: PartCheck<State, Input, Output> };

function decide<State, Input, Output>(
  history: readonly HistoryOperation<Input, Output>[],
  model: SequentialModel<State, Input, Output>,
  stepsMax: number,
): Decision<State, Input, Output> {
  const deadEnds = { plain: new DeadEnds(), second: new DeadEnds() };
  const open = new Map<Part<Input, Output>, PartCheck<State, Input, Output> | undefined>();
  for (const part of partsOf(history, model)) open.set(part, undefined);
  let steps = 0;
  for (let bound = FIRST_ROUND_STEPS; ; bound *= ROUND_FACTOR) {
    for (const [part, begun] of open) {
      const search = begun ?? new PartCheck(part, model, deadEnds);
      const before = search.steps;
      const verdict = search.advance(Math.min(bound * part.operations.length, before + stepsMax - steps));
      steps += search.steps - before;
      if (verdict === 'no') return { verdict, steps, part: part.name, search };
      if (verdict === 'yes') open.delete(part);
      else open.set(part, search);
    }
    const [first] = open.keys();
    if (first === undefined) return { verdict: 'yes', steps };
    if (steps >= stepsMax) return { verdict: 'unknown', steps, part: first.name };
  }
}

function partsOf<State, Input, Output>(
  history: readonly HistoryOperation<Input, Output>[],
  model: SequentialModel<State, Input, Output>,
): readonly Part<Input, Output>[] {
  const parts = new Map<string, HistoryOperation<Input, Output>[]>();
  history.forEach((operation) => {
    if (operation.end !== undefined && operation.end < operation.call) {
      throw new RangeError(`operation of ${operation.client} returned at ${operation.end}, before its call at ${operation.call}`);
    }
    const name = operation.part ?? model.part(operation.input);
    const own = parts.get(name);
    if (own === undefined) parts.set(name, [operation]);
    else own.push(operation);
  });
  let count = 0;
  return Array.from(parts, ([name, operations]) => {
    count += operations.length;
    return { name, operations, offset: count - operations.length };
  });
}

/** A dead end of one way to search need not be one of another, so they are kept apart. */
type SharedDeadEnds = Readonly<Record<'plain' | 'second', DeadEnds>>;

/**
 * Searches one part, at first without `leadsOn`: most parts are decided in less time than it takes to prepare the pruning. When this plain
 * search makes too little progress, one with pruning takes over. If the model cannot prune, an eager search gets some of the steps: it is
 * faster on valid histories with many writes that have no answer.
 */
class PartCheck<State, Input, Output> {
  readonly #part: Part<Input, Output>;
  readonly #model: SequentialModel<State, Input, Output>;
  readonly #deadEnds: SharedDeadEnds;
  readonly #plain: OrderSearch<State, Input, Output>;
  #second: OrderSearch<State, Input, Output> | undefined;

  constructor(part: Part<Input, Output>, model: SequentialModel<State, Input, Output>, deadEnds: SharedDeadEnds) {
    this.#part = part;
    this.#model = model;
    this.#deadEnds = deadEnds;
    this.#plain = new OrderSearch(part, model, deadEnds.plain);
  }

  get steps(): number {
    return this.#plain.steps + (this.#second?.steps ?? 0);
  }

  advance(stepsMax: number): 'yes' | 'no' | 'unknown' {
    const plain = this.#plain;
    const allowed = (): number => PLAIN_STEPS_FIRST + PLAIN_STEPS_EACH * plain.progress;
    while (this.#second === undefined && plain.steps < allowed()) {
      const verdict = plain.advance(Math.min(stepsMax, allowed()));
      if (verdict !== 'unknown' || plain.steps >= stepsMax) return verdict;
    }
    const { operations } = this.#part;
    const isEager = this.#model.leadsOn === undefined;
    if (isEager && operations.every(({ end }) => end !== undefined)) return plain.advance(stepsMax);
    this.#second ??= new OrderSearch(this.#part, this.#model, this.#deadEnds.second, {
      isEager,
      leadsOn: this.#model.leadsOn?.(operations),
    });
    const verdict = isEager ? plain.advance(stepsMax - Math.max(this.#second.steps, Math.floor(stepsMax / EAGER_ONE_IN))) : 'unknown';
    return verdict === 'unknown' ? this.#second.advance(stepsMax - plain.steps) : verdict;
  }

  /**
   * A pruned search stops before the operation that does not fit. So the plain search continues and explains the failure, unless it reaches its
   * bound with a shorter order.
   */
  explanation(stepsMax: number): LongestOrder<Input, Output> {
    const verdict = this.#plain.advance(this.steps + Math.min(stepsMax, EXPLANATION_STEPS_MAX));
    if (verdict === 'yes') throw new Error('`leadsOn` of the model pruned a valid order: without pruning the history is linearizable');
    const [plain, second] = [this.#plain.longestOrder(), this.#second?.longestOrder()];
    const order = verdict === 'no' || (plain?.prefix.length ?? 0) > (second?.prefix.length ?? 0) ? plain : second;
    if (order === undefined) throw new Error('the search failed without an operation that does not fit');
    return order;
  }
}
