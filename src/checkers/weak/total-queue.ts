/** A queue that delivers at least once, in any order. The history must end with the queue emptied, or what remains counts as lost. */
import { byValue, callsOf, elementsOf, type Finding, hasFailed, hasSucceeded, type WeakChecker } from './weak-checker.js';

export const totalQueue: WeakChecker = {
  functions: ['enqueue', 'dequeue', 'drain'],
  takesInitial: false,
  statement: 'every acknowledged element is delivered, and no others than were enqueued',
  forbids: ['lost', 'unexpected', 'aborted'],
  findings({ file, invocations }) {
    const enqueues = byValue(callsOf(invocations, 'enqueue'), ({ call }) => call.value);
    const delivered = invocations.filter(hasSucceeded).flatMap((by) => {
      if (by.call.f === 'drain') return elementsOf(file, by).map((value) => ({ value, by }));
      return by.call.f === 'dequeue' && by.answer.value !== null ? [{ value: by.answer.value, by }] : [];
    });
    const deliveries = byValue(delivered, ({ value }) => value);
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
  whyUndecided: () => undefined,
};
