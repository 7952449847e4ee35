/** Turns a history that has no valid order into evidence that a report can draw. */
import type { HistoryEvidence } from '../../core/run.js';
import type { Linearizability } from '../linearizability/checker.js';
import type { HistoryOperation } from '../linearizability/sequential-model.js';

/** Operations from the end of the longest valid order. Earlier ones rarely matter, and do not fit a page. */
const PLACED_MAX = 12;
/** Operations that this order does not have, the latest before the one that fits nowhere. */
const OTHERS_MAX = 8;

type Unordered<Input, Output> = Extract<Linearizability<Input, Output>, { readonly verdict: 'no' }>;

/**
 * @param history all operations on the object that has no valid order.
 * @param textOf what a client asked and what it got, in short.
 */
export function historyEvidence<Input, Output, Operation extends HistoryOperation<Input, Output>>(
  { part, prefix, stuck, states }: Unordered<Input, Output>,
  history: readonly Operation[],
  textOf: (operation: Operation) => string,
): HistoryEvidence {
  const places = new Map(prefix.map((operation, index) => [operation, index + 1]));
  const placed = new Set(prefix.slice(-PLACED_MAX));
  const end = stuck.end ?? Number.POSITIVE_INFINITY;
  const others = history.filter((one) => one !== stuck && !places.has(one) && one.call <= end).slice(-OTHERS_MAX);
  const shown = history.filter((one) => one === stuck || placed.has(one) || others.includes(one));
  return {
    part,
    operations: shown.map((operation) => {
      const place = places.get(operation);
      return {
        client: operation.client,
        text: textOf(operation),
        begin: operation.call,
        ...(operation.end === undefined ? {} : { end: operation.end }),
        ...(place === undefined ? {} : { place }),
      };
    }),
    stuck: shown.findIndex((one) => one === stuck),
    reasons: states.map(
      (state, at) => `After ${at === 0 ? 'the numbered operations' : 'another order that gives as many results'}, the state is ${state}.`,
    ),
  };
}
