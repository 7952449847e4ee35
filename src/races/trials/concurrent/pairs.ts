/** The interleavings of two requests, from their profiles. */
import { ANY, conflict, joined } from '../../access.js';
import type { Message } from '../../observation.js';
import { DATA_FILES, FILES, MEMORY, type Profile, withoutLastTimers } from '../../profile.js';
import { isInStoreOf, isMultiplexed, isToStore } from '../../stores/lookup.js';
import { nameOfMessage, type Sent } from '../../trial.js';
import type { PlannedTrial } from '../planned-trial.js';
import type { Concurrent } from './play.js';

/** A request that has not ended so long after its usual time waits for the one that is held. */
const HOLD_MS = 300;
/** Starts at different moments, for a request that waits for timers or its disk. */
const OFFSETS_MAX = 6;
export const READ_HOLDS_MAX = 5;
const PIPELINE_HOLDS_MAX = 4;
const STATEMENT_HOLDS_MAX = 12;
/** Statements that overlap pause for 16 ms between their parts. These put one into the middle of the first three pauses of the other. */
const LAGS_MS: readonly number[] = [8, 24, 40];

export type Race = PlannedTrial<Concurrent>;
export type Timing = Omit<Sent, 'name'>;

/** At most so many, at even distances. */
export const spread = <T>(items: readonly T[], max: number): readonly T[] =>
  items.filter((_item, at) => at % Math.ceil(items.length / max) === 0);

export const heldAt = (message: Message | undefined): Timing => (message === undefined ? {} : { holdAt: nameOfMessage(message) });

export function holdMsOf(profiles: readonly Profile[]): number {
  const endsMs = profiles.flatMap(({ result }) => [result.durationMs, result.messages.at(-1)?.atMs ?? 0]);
  return HOLD_MS + Math.ceil(Math.max(0, ...endsMs));
}

export function raceOf(profiles: readonly Profile[], timings: readonly Timing[], before: readonly string[] = []): Race {
  const holdMs = holdMsOf(profiles);
  const sent = profiles.map(({ name }, at) => ({ name, ...timings[at] }));
  const deleting = profiles.filter(({ method }) => method === 'DELETE').map(({ name }) => name);
  return { trial: { kind: 'concurrent', before, sent, instances: 1, holdMs, ...(deleting.length > 1 && { deleting }) }, profiles };
}

/** Whether it is unknown at which step the held request uses what the other one changes. */
function isOpaque(held: Profile, other: Profile): boolean {
  if (held.usesCacheInMemory && other.usesCacheInMemory) return true;
  return other.writes.has(DATA_FILES) || [MEMORY, FILES].some((resource) => held.reads.has(resource) || held.writes.has(resource));
}

/** The first trial that fails is the one reported, and a hold directly before a write reads best. */
function rankOfHold(message: Message): number {
  if (!message.isWrite) return 2;
  return isMultiplexed(message) ? 1 : 0;
}

/** The messages of `held` before which `other` can make a difference: it conflicts with something before and with something after. */
export function holdPoints(held: Profile, other: Profile): readonly Message[] {
  const steps = held.touches.filter(({ isStep }) => isStep);
  const hasGap = (step: Message, at: number): boolean => {
    // On a connection that both requests may share, they go on in lockstep behind the first message that conflicts.
    const hasOwnConnection = isToStore(step) && !isMultiplexed(step);
    // A hold before a read that the other request does not affect is the same as one after it.
    if (hasOwnConnection && step.verb === 'read' && !conflict(step, other)) return false;
    const earlier = steps.slice(0, hasOwnConnection ? at : at + 1);
    return conflict(joined(earlier), other) && conflict(joined(steps.slice(at)), other);
  };
  const points = isOpaque(held, other) ? steps : steps.filter(hasGap);
  return points.toSorted((a, b) => rankOfHold(a) - rankOfHold(b));
}

export const isPlainRead = ({ verb }: Message): boolean => verb === 'read';

/** An ORM may read the same rows a dozen times. */
export const skipsReads = (held: Profile, other: Profile): boolean => holdPoints(held, other).filter(isPlainRead).length > READ_HOLDS_MAX;

export function holds(held: Profile, other: Profile): readonly Timing[][] {
  const points = holdPoints(held, other);
  const reads = spread(points.filter(isPlainRead), READ_HOLDS_MAX);
  return points.filter((message) => !isPlainRead(message) || reads.includes(message)).map((message) => [heldAt(message)]);
}

/** After its last message, a request can still put an old value into a cache in memory. */
function heldReplies(held: Profile, other: Profile): readonly Timing[][] {
  const last = held.touches.findLast(({ isStep }) => isStep);
  return last !== undefined && held.usesCacheInMemory && other.usesCacheInMemory ? [[{ ...heldAt(last), holdsReply: true }]] : [];
}

/** The second request starts between the steps of the first that cannot be held. */
function offsets(first: Profile): readonly Timing[][] {
  const steps = withoutLastTimers(first.steps);
  if (!steps.some(({ kind }) => kind === 'timer' || kind === 'disk')) return [];
  const times = [...new Set([0, ...steps.map(({ atMs }) => atMs)])];
  const middles = times.slice(1).map((atMs, at) => Math.round(500 * (atMs + (times[at] ?? 0))) / 1_000);
  return spread(middles, OFFSETS_MAX).map((afterMs) => [{}, { afterMs }]);
}

/** The statements that may read and then write: in their own text, or in a function or trigger. */
function withGapWithin({ touches, result }: Profile): readonly Message[] {
  const named = joined(result.messages.filter(({ isWrite }) => isWrite)).reads;
  return touches.filter((touch) => {
    if (!touch.isStep || !isToStore(touch) || isMultiplexed(touch)) return false;
    const isIndirect = touch.reads.has(ANY) && touch.writes.size > 0 && touch.transaction !== 'end';
    // A trigger behind a cascade shows only by a change of a table that no statement writes.
    const isTriggered = (source: string): boolean => source === ANY || (isInStoreOf(touch, source) && !named.has(source));
    return touch.hasGapWithin === true || isIndirect || (touch.isWrite && [...touch.writes].some(isTriggered));
  });
}

/** The statements to run at the same time. The race of `insert ... where not exists` lies within one statement. */
function overlaps(a: Profile, b: Profile): readonly Timing[][] {
  return withGapWithin(a).flatMap((own) => {
    const partners = a === b ? [own] : withGapWithin(b).filter((other) => conflict(own, other));
    return partners.map((other) => [heldAt(own), heldAt(other)]);
  });
}

/** Two procedures may deadlock only if one is a write or two ahead. */
function overlapsWithLag(ahead: Profile, behind: Profile): readonly Timing[][] {
  const proceduresOf = (profile: Profile): readonly Message[] => withGapWithin(profile).filter(({ reads }) => reads.has(ANY));
  const [own] = proceduresOf(ahead);
  const [other] = proceduresOf(behind);
  return own === undefined || other === undefined ? [] : LAGS_MS.map((lagMs) => [heldAt(own), { ...heldAt(other), lagMs }]);
}

/** Holds between the statements of a query string, which is not atomic. */
function withinQueries(held: Profile, other: Profile): readonly Timing[][] {
  const strings = held.touches.filter((touch) => touch.isStep && conflict(touch, other));
  return strings.flatMap((touch) => spread(touch.gaps ?? [], STATEMENT_HOLDS_MAX).map((at) => [{ ...heldAt(touch), holdsStatement: at }]));
}

/** Holds between the commands of a pipeline, which is not atomic. */
function withinPipelines(held: Profile, other: Profile, before: readonly string[]): readonly Race[] {
  const { touches } = held;
  const hasGap = (at: number): boolean =>
    conflict(joined(touches.slice(0, at)), other) && conflict(joined(touches.slice(at, at + 1)), other);
  const points = touches.filter(({ pipelined, isStep }, at) => pipelined !== undefined && !isStep && hasGap(at));
  return spread(points, PIPELINE_HOLDS_MAX).map((message) => {
    const race = raceOf([held, other], [heldAt(message)], before);
    return message.pipelined?.isLong === true ? race : { ...race, trial: { ...race.trial, isRare: true } };
  });
}

/** Each step of one request is held while the other runs. They also start together, which finds races in memory. */
export function interleavings(a: Profile, b: Profile, before: readonly string[] = []): readonly Race[] {
  const inBothOrders = (timingsOf: (first: Profile, second: Profile) => readonly Timing[][]): readonly Race[] => [
    ...timingsOf(a, b).map((timings) => raceOf([a, b], timings, before)),
    ...(a === b ? [] : timingsOf(b, a)).map((timings) => raceOf([b, a], timings, before)),
  ];
  return [
    ...[holds, heldReplies, offsets].flatMap(inBothOrders),
    raceOf([a, b], [], before),
    ...overlaps(a, b).map((timings) => raceOf([a, b], timings, before)),
    ...[overlapsWithLag, withinQueries].flatMap(inBothOrders),
    ...withinPipelines(a, b, before),
    ...(a === b ? [] : withinPipelines(b, a, before)),
  ];
}
