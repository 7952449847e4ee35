/** Which concurrent and interrupted trials are made, from the profiles of the requests. */
import { killProcess } from '../../../faults/crash/kill-process.js';
import type { Random } from '../../../src/core/ports.js';
import type { FaultDraw } from '../../../src/core/run.js';
import type { AppStep, Message, MessageName, Sent, Trial } from '../../../src/races/plan.js';
import { SQL_ENDS_TRANSACTION } from '../../../src/races/protocols.js';
import { kindOf, namesTable } from '../../../src/races/sources.js';
import { ANY, conflict, holdPoints, type Profile, replyPoints, type Touch } from './profile.js';

/** A request that has not ended so long after its usual time waits for the one that is held. */
const HOLD_MS = 300;
const RESTART_MICROS = 100_000;
/** Starts at different moments, for a request that waits for timers or its disk. */
const OFFSETS_MAX = 6;
const READS_WHILE_WRITING =
  /\b(?:select|with)\b[\s\S]*\b(?:insert|(?<!(?:for|key) )update|delete)\b|\b(?:insert|update|delete)\b[\s\S]*\bselect\b|^\s*(?:call|do\b|merge\b|update\b[\s\S]*\bfrom\b|delete\b[\s\S]*\busing\b|select\s+[\w."]+\s*\()/i;

export interface Experiment {
  readonly trial: Trial;
  readonly faults?: readonly FaultDraw[];
  /** Added to the seed. */
  readonly nth?: number;
  /** Those of `trial.sent`. A finding is attributed to the first. */
  readonly profiles: readonly Profile[];
}

const nameOf = ({ signature, occurrence }: Message): MessageName => ({ signature, occurrence });

function concurrent(profiles: readonly Profile[], sent: readonly Omit<Sent, 'name'>[], before: readonly string[] = []): Experiment {
  const holdMs =
    HOLD_MS + Math.ceil(Math.max(...profiles.map(({ result }) => Math.max(result.durationMs, result.messages.at(-1)?.atMs ?? 0))));
  return {
    trial: { kind: 'concurrent', before, sent: profiles.map(({ name }, at) => ({ name, ...sent[at] })), instances: 1, holdMs },
    profiles,
  };
}

/** Moments between the steps that cannot be held. */
function offsetsOf({ steps }: Profile): readonly number[] {
  const own = steps.slice(0, steps.findLastIndex(({ kind }) => kind !== 'timer') + 1);
  if (!own.some(({ kind }) => kind === 'timer' || kind === 'disk')) return [];
  const times = [...new Set([0, ...own.map(({ atMs }) => atMs)])];
  const gaps = times.slice(1).map((atMs, at) => Math.round(500 * (atMs + (times[at] ?? 0))) / 1_000);
  return gaps.filter((_gap, at) => at % Math.ceil(gaps.length / OFFSETS_MAX) === 0);
}

/** Whether a statement may read and then write: in its own text, or in a function or trigger. */
function hasGapWithin({ message: { protocol, isStep, isWrite, text }, reads, writes }: Touch, { result }: Profile): boolean {
  // A trigger behind a cascade shows only by a change of a table that no statement writes.
  const isTriggered = (source: string): boolean =>
    kindOf(source) === 'table' && !result.messages.some((one) => one.isWrite && namesTable(one.text, source));
  const isIndirect = reads.has(ANY) && writes.size > 0 && !SQL_ENDS_TRANSACTION.test(text);
  return protocol === 'sql' && isStep && (READS_WHILE_WRITING.test(text) || isIndirect || (isWrite && [...writes].some(isTriggered)));
}

/** The statements to run at the same time. The race of `insert ... where not exists` lies within one statement. */
function overlaps(a: Profile, b: Profile): readonly (readonly Omit<Sent, 'name'>[])[] {
  const withGaps = (profile: Profile): readonly Touch[] => profile.touches.filter((touch) => hasGapWithin(touch, profile));
  return withGaps(a).flatMap((own) =>
    (a === b ? [own] : withGaps(b).filter((other) => conflict(own, other))).map((other) =>
      [own, other].map(({ message }) => ({ holdAt: nameOf(message) })),
    ),
  );
}

/** Each step of one request is held while the other runs. They also start together, which finds races in memory. */
export function pair(a: Profile, b: Profile, before: readonly string[] = []): readonly Experiment[] {
  const orders: readonly (readonly [Profile, Profile])[] =
    a === b
      ? [[a, a]]
      : [
          [a, b],
          [b, a],
        ];
  return [
    ...orders.flatMap((order) => holdPoints(...order).map((message) => concurrent(order, [{ holdAt: nameOf(message) }], before))),
    ...orders.flatMap((order) =>
      replyPoints(...order).map((message) => concurrent(order, [{ holdAt: nameOf(message), holdsReply: true }], before)),
    ),
    ...orders.flatMap((order) => offsetsOf(order[0]).map((afterMs) => concurrent(order, [{}, { afterMs }], before))),
    concurrent([a, b], [], before),
    ...overlaps(a, b).map((sent) => concurrent([a, b], sent, before)),
  ];
}

/** The same, with the last request on a second instance. */
export const onTwoInstances = ({ trial, ...rest }: Experiment): Experiment => ({
  ...rest,
  trial: { ...trial, instances: 2, sent: trial.sent.map((one, at) => (at === trial.sent.length - 1 ? { ...one, isSecond: true } : one)) },
});

/**
 * A kill of the app before each message, change of the disk and response, and of a worker before each message. A lost response to each call
 * that writes, and a client that disconnects.
 */
export function interruptions(profile: Profile): readonly Experiment[] {
  const trial = { before: [], sent: [{ name: profile.name }], instances: 1 } as const;
  const calls = profile.touches.filter(({ message }) => message.protocol === 'call' && message.isWrite);
  const killBefore = ({ address }: AppStep, target: { readonly worker?: string }): Experiment => {
    // Without its machine, so that it loses only its memory.
    const params = { startMicros: 0, durationMicros: RESTART_MICROS, nodes: [address.host] };
    const fault: FaultDraw = { id: killProcess.id, label: `${killProcess.id}#1`, params, before: address };
    return { trial: { kind: 'kill', ...trial, ...target }, faults: [fault], profiles: [profile] };
  };
  return [
    ...profile.steps.filter(({ kind }) => kind !== 'timer').map((step) => killBefore(step, {})),
    ...profile.workerSteps.map((step) => killBefore(step, { worker: step.address.host })),
    ...[{}, ...calls.map(({ message }) => ({ lostAt: nameOf(message) }))].map(
      (lost): Experiment => ({ trial: { kind: 'lose', ...trial, ...lost }, profiles: [profile] }),
    ),
  ];
}

/** The same, with the last request sent again. A rejected request may release the lock that the held one has taken. */
const withRepetition = ({ trial, profiles, ...rest }: Experiment): Experiment => ({
  ...rest,
  trial: { ...trial, sent: [...trial.sent, ...trial.sent.slice(-1)] },
  profiles: [...profiles, ...profiles.slice(-1)],
});

/**
 * First the trials in which a request was rejected during a hold, with that request repeated. Then three of the same request, and
 * random triples in which the first meets both others. In those, two are held and the third runs.
 */
export function triples(
  profiles: readonly Profile[],
  rejections: readonly Experiment[],
  count: number,
  random: Random,
): readonly Experiment[] {
  const atFirstWrite = (held: Profile, other: Profile): Omit<Sent, 'name'> => {
    const [message] = holdPoints(held, other).filter(({ isWrite }) => isWrite);
    return message === undefined ? {} : { holdAt: nameOf(message) };
  };
  const writers = profiles.filter((one) => conflict(one, one));
  const all = new Map(writers.map((one) => [one.name, concurrent([one, one, one], [atFirstWrite(one, one), atFirstWrite(one, one)])]));
  for (let tries = 0; writers.length > 0 && all.size < count && tries < 20 * count; tries++) {
    const first = random.pick(writers);
    const met = profiles.filter((one) => conflict(first, one));
    const three = [first, random.pick(met), random.pick(met)] as const;
    const sent = [[first, three[1]] as const, [three[1], three[2]] as const].map((order) => {
      const points = holdPoints(...order);
      return points.length === 0 ? {} : { holdAt: nameOf(random.pick(points)) };
    });
    all.set(JSON.stringify([three.map(({ name }) => name), sent]), concurrent(three, sent));
  }
  const namesOf = ({ trial }: Experiment): string => JSON.stringify(trial.sent.map(({ name }) => name));
  const placeInPair = (one: Experiment): number => rejections.filter((other) => namesOf(other) === namesOf(one)).indexOf(one);
  const inTurns = rejections.toSorted((a, b) => placeInPair(a) - placeInPair(b));
  // Many pairs may share one lock, and must leave room for other triples.
  return [...inTurns.slice(0, Math.ceil(count / 2)).map(withRepetition), ...all.values()].slice(0, count);
}
