/** Prunes the search for a queue that keeps its order. Without this, a wrong order of two items shows only when they leave. */
import type { HistoryOperation, LeadsOn } from './sequential-model.js';
import { type Json, valueText } from './value-text.js';

/** An operation without a value is a dequeue. */
type Operation = HistoryOperation<{ readonly kind: string; readonly value?: Json }, Json>;

interface Dequeue {
  readonly index: number;
  readonly call: number;
  readonly end: number;
  readonly item: string;
}

const NEVER = Number.POSITIVE_INFINITY;

/** An item may enter only if each dequeue that returns before this item can leave finds its own item ahead of it. */
export function itemsLeaveInOrder(history: readonly Operation[]): LeadsOn<readonly Json[]> {
  const enqueues = new Map<string, number>();
  const dequeues: Dequeue[] = [];
  for (const [index, { input, call, end = NEVER, output }] of history.entries()) {
    const item = valueText(input.value === undefined ? output : input.value);
    if (input.value === undefined) dequeues.push({ index, call, end, item });
    else enqueues.set(item, (enqueues.get(item) ?? 0) + 1);
  }
  // A dequeue must show which enqueue it belongs to, and null must mean that the queue was empty.
  if (enqueues.has('null') || [...enqueues.values()].some((count) => count > 1)) return () => true;
  const unanswered = dequeues.filter(({ end }) => end === NEVER).sort((a, b) => a.call - b.call);
  const answered = dequeues.filter(({ end }) => end !== NEVER).sort((a, b) => a.end - b.end);
  const dequeueOf = new Map(answered.map((dequeue) => [dequeue.item, dequeue]));
  /** The first dequeue that returns at `now` or later. It moves little from one call to the next. */
  let first = 0;
  return (state, isPlaced, before, now) => {
    if (state.length <= before.length) return true;
    const ahead = new Set(before.map(valueText));
    const item = valueText(state.at(-1));
    const own = dequeueOf.get(item);
    // The first value of the queue may have had the same item.
    if (ahead.has(item) || (own !== undefined && isPlaced(own.index))) return true;
    // Items that no answer has must leave by dequeues without an answer, one each.
    const taker = own ?? unanswered.filter(({ index }) => !isPlaced(index))[[...ahead].filter((one) => !dequeueOf.has(one)).length];
    while (first > 0 && (answered[first - 1]?.end ?? 0) >= now) first--;
    while ((answered[first]?.end ?? NEVER) < now) first++;
    for (let at = first; ; at++) {
      const dequeue = answered[at];
      if (dequeue === undefined || dequeue.end >= (taker?.call ?? NEVER)) return true;
      if (!isPlaced(dequeue.index) && !ahead.has(dequeue.item)) return false;
    }
  };
}
