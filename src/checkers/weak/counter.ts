/** A counter whose reads must lie between the least and the most that its adds allow. Unlike Jepsen's, it also takes negative amounts. */
import type { HistoryEvent, Invocation } from '../histories/history.js';
import { UsageError } from '../../core/usage-error.js';
import {
  callsOf,
  END_WITH_A_READ,
  type Finding,
  hasFailed,
  hasSucceeded,
  type WeakChecker,
  withoutRead,
  wrongValue,
} from './weak-checker.js';

function integerOf(file: string, event: HistoryEvent): number {
  if (typeof event.value === 'number' && Number.isSafeInteger(event.value)) return event.value;
  throw wrongValue(file, event, 'an integer');
}

/** Sums of the positive and of the negative amounts. */
interface Sums {
  readonly up: number;
  readonly down: number;
}

const plus = ({ up, down }: Sums, amount: number): Sums => (amount > 0 ? { up: up + amount, down } : { up, down: down + amount });

export const counterBounds: WeakChecker = {
  functions: ['add', 'read'],
  takesInitial: true,
  statement: 'every read counts the adds that were acknowledged before it, and at most those that had begun',
  forbids: ['out-of-bounds'],
  findings({ file, invocations, initial = 0 }) {
    if (typeof initial !== 'number') throw new UsageError('--initial is not valid; this model needs an integer');
    const moments = invocations
      .filter((one) => !hasFailed(one))
      .flatMap((one) => [{ one, at: one.callAt, isCall: true }, ...(hasSucceeded(one) ? [{ one, at: one.answerAt, isCall: false }] : [])])
      .sort((a, b) => a.at - b.at);
    let begun: Sums = { up: 0, down: 0 };
    let acknowledged = begun;
    const atCall = new Map<Invocation, Sums>();
    const findings: Finding[] = [];
    for (const { one, isCall } of moments) {
      if (one.call.f === 'add') {
        if (isCall) begun = plus(begun, integerOf(file, one.call));
        else acknowledged = plus(acknowledged, integerOf(file, one.call));
      } else if (isCall) atCall.set(one, acknowledged);
      else if (hasSucceeded(one)) {
        const certain = atCall.get(one) ?? acknowledged;
        const least = initial + certain.up + begun.down;
        const most = initial + certain.down + begun.up;
        const value = one.answer.value === null ? 0 : integerOf(file, one.answer);
        const text = `a read returned ${value}, and the adds allow ${least === most ? `only ${least}` : `${least} to ${most}`}`;
        if (value < least || value > most) findings.push({ kind: 'out-of-bounds', value: [least, value, most], text, invocations: [one] });
      }
    }
    return findings;
  },
  whyUndecided: withoutRead,
  whyNothingCompared({ invocations, initial }) {
    const firstEnd = callsOf(invocations, 'add')
      .filter(hasSucceeded)
      .reduce((first, { answerAt }) => Math.min(first, answerAt), Number.POSITIVE_INFINITY);
    // A counter that ignores every add returns 0.
    const isCompared = callsOf(invocations, 'read')
      .filter(hasSucceeded)
      .some(({ callAt, answer }) => callAt > firstEnd || (answer.value ?? 0) !== 0 || initial !== undefined);
    return isCompared ? undefined : { reason: 'no read began after an add was acknowledged', remedy: END_WITH_A_READ };
  },
};
