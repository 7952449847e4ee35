/** Recognizes caches. Whether one has an entry does not matter: a stale entry shows in the responses. */
import { joined } from '../../../../src/races/access.js';
import type { Comparer } from '../../../../src/races/judge/comparer.js';
import { statusOf } from '../../../../src/races/judge/statuses.js';
import { responseFacts } from '../../../../src/races/judge/volatile.js';
import type { Message, Result } from '../../../../src/races/observation.js';

const fills = ({ verb, keys }: Message): boolean => verb === 'update' && keys.length > 0;

/** Whether a GET reads no store, or reads less the second time although it has filled none. */
export function isServedFromMemory(first: Result, again: Result): boolean {
  const steps = first.messages.filter(({ isStep }) => isStep);
  const spared = steps.filter(({ signature }) => !again.messages.some((one) => one.signature === signature));
  return steps.length === 0 || (spared.some(({ isWrite }) => !isWrite) && !spared.some(fills));
}

/** The writes of a key that follow a read of it, with only reads from elsewhere between the two. */
function fillsIn(messages: readonly Message[]): readonly Message[] {
  return messages.filter((message, at) => {
    if (!fills(message)) return false;
    const missAt = messages.slice(0, at).findLastIndex(({ isWrite, keys }) => !isWrite && keys.includes(message.keys[0] ?? ''));
    const between = messages.slice(missAt, at).filter(({ protocol, isStep }) => protocol !== message.protocol && isStep);
    return missAt !== -1 && between.length > 0 && between.every(({ isWrite }) => !isWrite);
  });
}

/** What requests in turn fill from another store after a miss. A key that is written although it was there is no cache. */
export function cachesIn(results: readonly Pick<Result, 'messages'>[]): readonly string[] {
  const writes = results.flatMap(({ messages }) => messages).filter(({ isWrite, verb }) => isWrite && verb !== 'expire');
  const overwrites = (fill: Message): boolean => {
    const earlier = writes.slice(0, writes.indexOf(fill));
    return earlier.findLast(({ keys }) => keys.includes(fill.keys[0] ?? ''))?.verb === 'update';
  };
  const filling = results.flatMap(({ messages }) => fillsIn(messages));
  const updated = joined(filling.filter(overwrites)).writes;
  return [...joined(filling).writes].filter((source) => !updated.has(source));
}

/** A hit that ends a request with another response shows a claim, and no cache. */
export function endsAtHit(source: string, first: Result, again: Result, comparer: Comparer): boolean {
  const isLast = again.messages.findLast(({ reads }) => reads.size > 0)?.reads.has(source) === true;
  const skipsWork = first.messages.some(({ isWrite, writes }) => isWrite && !writes.has(source));
  const isSame = statusOf(first) === statusOf(again) && comparer.isEqual(responseFacts([first]), responseFacts([again]));
  return isLast && !again.messages.some(({ isWrite }) => isWrite) && (skipsWork || !isSame);
}
