/** A queue that delivers at least once, in any order. The history must end with the queue emptied, or what remains counts as lost. */
import type { Json } from '../linearizability/value-text.js';
import {
  byValue,
  callsOf,
  elementsOf,
  type Finding,
  hasFailed,
  hasSucceeded,
  type Succeeded,
  type WeakChecker,
  type WeakInput,
} from './weak-checker.js';

const deliveriesIn = ({ file, invocations }: WeakInput): readonly { readonly value: Json; readonly by: Succeeded }[] =>
  invocations.filter(hasSucceeded).flatMap((by) => {
    if (by.call.f === 'drain') return elementsOf(file, by).map((value) => ({ value, by }));
    return by.call.f === 'dequeue' && by.answer.value !== null ? [{ value: by.answer.value, by }] : [];
  });

export const totalQueue: WeakChecker = {
  functions: ['enqueue', 'dequeue', 'drain'],
  takesInitial: false,
  statement: 'every acknowledged element is delivered, and no others than were enqueued',
  forbids: ['lost', 'unexpected', 'aborted'],
  findings(input) {
    const enqueues = byValue(callsOf(input.invocations, 'enqueue'), ({ call }) => call.value);
    const deliveries = byValue(deliveriesIn(input), ({ value }) => value);
    const findings: Finding[] = [];
    for (const name of new Set([...enqueues.keys(), ...deliveries.keys()])) {
      const attempts = enqueues.get(name) ?? [];
      const out = deliveries.get(name) ?? [];
      const acknowledged = attempts.filter(hasSucceeded).length;
      const value = attempts[0]?.call.value ?? out[0]?.value ?? null;
      const note = (kind: Finding['kind'], text: string): void =>
        void findings.push({ kind, value, text, invocations: [...attempts, ...out.map(({ by }) => by)] });
      if (out.length < acknowledged) {
        note('lost', `${name} was acknowledged${out.length === 0 ? ', and never delivered' : ' more often than it was delivered'}`);
      }
      if (out.length === 0) continue;
      if (attempts.length === 0) note('unexpected', `${name} was delivered, but never enqueued`);
      else if (attempts.every(hasFailed)) note('aborted', `${name} was delivered, although enqueuing it had failed`);
      if (attempts.length > 0 && out.length > attempts.length) note('duplicated', `${name} was delivered ${out.length} times`);
      if (Math.min(out.length, attempts.length) > acknowledged) note('recovered', `${name} was delivered, but never acknowledged`);
    }
    return findings;
  },
  whyNothingCompared: (input) =>
    deliveriesIn(input).length > 0
      ? undefined
      : { reason: 'nothing was delivered', remedy: 'Enqueue some values, and end the test with a drain.' },
  /** A test that stops while values still come has only left them in the queue. One whose last attempt got none has tried to empty it. */
  whyNotExcused({ invocations }, findings) {
    const attempts = invocations.filter(({ call }) => call.f !== 'enqueue');
    const last = attempts.toSorted((a, b) => a.callAt - b.callAt).at(-1);
    if (last === undefined || (last.call.f === 'dequeue' && hasSucceeded(last) && last.answer.value !== null)) return undefined;
    const wasDue = ({ kind, invocations: own }: Finding): boolean =>
      kind === 'lost' && own.filter(hasSucceeded).every(({ call, answerAt }) => call.f !== 'enqueue' || answerAt < last.callAt);
    const missing = findings.find(wasDue);
    return (
      missing && {
        reason: `${missing.text}, and dequeues that failed or got no response leave open whether it is lost`,
        remedy: 'Record an empty dequeue as ok with nil, and acknowledge a delivery only after it is recorded.',
      }
    );
  },
};
