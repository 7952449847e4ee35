/**
 * Whether a cache has an entry does not matter, so caches are not compared. A stale entry shows in the responses.
 *
 * Needed by: a service that reads a price from PostgreSQL after a miss in Redis, and then stores it there.
 * Must not hide: a GET that still returns the old price after an update.
 */
import { joined } from '../access.js';
import { isSent, sourcesOf } from '../facts.js';
import type { Change } from '../judge/changes.js';
import type { FactComparer } from '../judge/comparing.js';
import { unique } from '../judge/paths.js';
import { statusOf } from '../judge/statuses.js';
import { type Message, responseFacts, type Result } from '../observation.js';
import type { SentTwice } from '../profile.js';
import { isKept, kindOf } from '../sources.js';
import type { Tolerance } from './tolerance.js';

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
function endsAtHit(source: string, first: Result, again: Result, comparer: FactComparer): boolean {
  const isLast = again.messages.findLast(({ reads }) => reads.size > 0)?.reads.has(source) === true;
  const skipsWork = first.messages.some(({ isWrite, writes }) => isWrite && !writes.has(source));
  const isSame = statusOf(first) === statusOf(again) && comparer.isEqual(responseFacts([first]), responseFacts([again]));
  return isLast && !again.messages.some(({ isWrite }) => isWrite) && (skipsWork || !isSame);
}

/** The sources that a GET fills once, or that a request fills after a miss. @param reads those of all that only show state */
export function cachesOf(all: readonly SentTwice[], reads: readonly SentTwice[], comparer: FactComparer): readonly string[] {
  const changes = (some: readonly Change[], source: string): boolean => some.some((change) => change.source === source);
  // A GET may create a missing data file, or a thumbnail beside the uploads.
  const sent = sourcesOf(all.flatMap(({ state }) => state.filter(isSent)));
  const isDataFile = (source: string): boolean =>
    (kindOf(source) === 'file' || sent.includes(source)) && all.some((one) => !reads.includes(one) && changes(one.first, source));
  const filledByReads = reads.flatMap(({ first, second }) =>
    first.map(({ source }) => source).filter((source) => !changes(second, source)),
  );
  const filledAfterMiss = all.flatMap(({ inTurn, result, again }) =>
    cachesIn(inTurn).filter((source) => !endsAtHit(source, result, again, comparer)),
  );
  return unique([...filledByReads.filter((source) => isKept(source) && !isDataFile(source)), ...filledAfterMiss]);
}

export const caches: Tolerance = {
  id: 'caches',
  skips: (rules) => (fact, pattern) => rules.caches?.some((cache) => cache === fact[0] || cache === pattern) === true,
};
