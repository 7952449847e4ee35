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
/** Steps that the search for a clearer explanation may take beyond those of the verdict. It finds one soon or takes very long. */
const EXPLANATION_STEPS_MAX = 200_000;

/** Throws RangeError if an operation returned before it was called. */
export function checkLinearizability<State, Input, Output>(
  history: readonly HistoryOperation<Input, Output>[],
  model: SequentialModel<State, Input, Output>,
  { stepsMax }: LinearizabilityBounds = LINEARIZABILITY_BOUNDS,
): Linearizability<Input, Output> {
  const deadEnds = { plain: new DeadEnds(), pruned: new DeadEnds() };
  const open = new Map<Part<Input, Output>, PartCheck<State, Input, Output> | undefined>();
  for (const part of partsOf(history, model)) open.set(part, undefined);
  let steps = 0;
  for (let bound = FIRST_ROUND_STEPS; ; bound *= ROUND_FACTOR) {
    for (const [part, begun] of open) {
      const search = begun ?? new PartCheck(part, model, deadEnds);
      const before = search.steps;
      const verdict = search.advance(Math.min(bound * part.operations.length, before + stepsMax - steps));
      steps += search.steps - before;
      if (verdict === 'no') return { verdict, steps, part: part.name, ...search.explanation(stepsMax) };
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

/** A dead end of a pruned search may still lead to a longer order, so the two kinds are kept apart. */
type SharedDeadEnds = Readonly<Record<'plain' | 'pruned', DeadEnds>>;

/**
 * Searches one part, at first without `leadsOn`: most parts are decided in less time than it takes to prepare the pruning. When that search
 * makes too little progress, one with pruning takes over.
 */
class PartCheck<State, Input, Output> {
  readonly #plain: OrderSearch<State, Input, Output>;
  readonly #startPruned: (() => OrderSearch<State, Input, Output>) | undefined;
  #pruned: OrderSearch<State, Input, Output> | undefined;

  constructor(part: Part<Input, Output>, model: SequentialModel<State, Input, Output>, deadEnds: SharedDeadEnds) {
    this.#plain = new OrderSearch(part, model, deadEnds.plain);
    this.#startPruned =
      model.leadsOn === undefined ? undefined : () => new OrderSearch(part, model, deadEnds.pruned, model.leadsOn?.(part.operations));
  }

  get steps(): number {
    return this.#plain.steps + (this.#pruned?.steps ?? 0);
  }

  advance(stepsMax: number): 'yes' | 'no' | 'unknown' {
    const plain = this.#plain;
    if (this.#startPruned === undefined) return plain.advance(stepsMax);
    const allowed = (): number => PLAIN_STEPS_FIRST + PLAIN_STEPS_EACH * plain.progress;
    while (plain.steps < allowed()) {
      const verdict = plain.advance(Math.min(stepsMax, allowed()));
      if (verdict !== 'unknown' || plain.steps >= stepsMax) return verdict;
    }
    this.#pruned ??= this.#startPruned();
    return this.#pruned.advance(stepsMax - plain.steps);
  }

  /**
   * A pruned search stops before the operation that does not fit. So the plain search continues and explains the failure, unless it reaches its
   * bound with a shorter order.
   */
  explanation(stepsMax: number): LongestOrder<Input, Output> {
    const verdict = this.#pruned === undefined ? 'no' : this.#plain.advance(this.steps + Math.min(stepsMax, EXPLANATION_STEPS_MAX));
    if (verdict === 'yes') throw new Error('`leadsOn` of the model pruned a valid order: without pruning the history is linearizable');
    const [plain, pruned] = [this.#plain.longestOrder(), this.#pruned?.longestOrder()];
    const order = verdict === 'no' || (plain?.prefix.length ?? 0) > (pruned?.prefix.length ?? 0) ? plain : pruned;
    if (order === undefined) throw new Error('the search failed without an operation that does not fit');
    return order;
  }
}
