/**
 * Runs take place at different moments. So a time that moves with the clock keeps only its distance from the run, with the duration of the run as
 * its margin. A time that the clock does not move is exact.
 *
 * Needed by: a service that stores the end of a lease as ten minutes from now.
 * Must not hide: a lease that two extensions have moved by ten minutes instead of twenty.
 */
import type { Fact, Period } from '../facts.js';
import { pathsInSeconds } from '../judge/changes.js';
import type { FactComparer, Pair } from '../judge/comparing.js';
import { epochMs, USUAL_EPOCH_MS } from '../judge/epoch.js';
import { groupedBy, unique } from '../judge/paths.js';
import type { TimeRules } from '../judge/rules.js';
import { SECOND_MS, type Time } from '../judge/time-values.js';
import { DAY_MS } from '../sources.js';
import type { Tolerance } from './tolerance.js';

const MINUTE_MS = 60_000;

/** Whether it says when something happened: in the schema, in the setup or in the trial. Such times depend on the order of the requests. */
function isTimestamp({ ms, span }: Time): boolean {
  const isOfSchema = Math.abs(ms - (USUAL_EPOCH_MS - DAY_MS)) < MINUTE_MS;
  return isOfSchema || (ms >= epochMs() && ms <= span.toMs);
}

const isRounded = (a: Time, b: Time): boolean => a.ms % MINUTE_MS === 0 && b.ms % MINUTE_MS === 0;

/** Whether both can be the clock, at some moment of their runs, plus the same offset. */
function haveOneOffset(a: Time, b: Time): boolean {
  if (a.ms === b.ms || (isTimestamp(a) && isTimestamp(b))) return true;
  const roundingMs = isRounded(a, b) ? MINUTE_MS : SECOND_MS;
  const fitsIn = (own: Period, theirs: Period): boolean => {
    const distanceMs = a.ms - b.ms;
    return distanceMs <= own.toMs - theirs.fromMs + roundingMs && distanceMs >= own.fromMs - theirs.toMs - roundingMs;
  };
  return fitsIn(a.span, b.span) || fitsIn(a.span.setup, b.span.setup);
}

export function isSameTime(a: Time, b: Time, { moving, jittered }: TimeRules): boolean {
  if (a.ms === b.ms || jittered.includes(a.path)) return true;
  // Serial runs are too short to move a time that is rounded to minutes.
  const isOfClock = moving.includes(a.path) || isRounded(a, b) || (isTimestamp(a) && isTimestamp(b));
  return isOfClock && haveOneOffset(a, b);
}

/** Finds the paths whose times move with the clock, and those that also have a random part. */
function learnedTimes(known: TimeRules, pairs: readonly Pair[], comparer: FactComparer): TimeRules {
  const timesIn = (facts: readonly Fact[]): ReadonlyMap<string, readonly Time[]> => {
    const found = facts.map((fact) => comparer.formsOf(fact)).flatMap(({ shape, times: own }) => own.map((time) => ({ ...time, shape })));
    found.sort((a, b) => a.ms - b.ms);
    return groupedBy(found, ({ shape, path }) => path + shape);
  };
  const partners = pairs.flatMap(([left, right]) => {
    const theirs = timesIn(right);
    return [...timesIn(left)].flatMap(([place, some]) => some.map((own, at) => ({ own, other: theirs.get(place)?.[at] ?? own })));
  });
  const moved = partners.filter(({ own, other }) => own.ms !== other.ms);
  const random = moved.filter(({ own, other }) => !haveOneOffset(own, other));
  return {
    ...known,
    moving: unique([...known.moving, ...moved.map(({ own }) => own.path)]),
    jittered: unique([...known.jittered, ...random.map(({ own }) => own.path)]),
  };
}

export const times: Tolerance = {
  id: 'times',
  learn(rules, runs) {
    if (rules.times === undefined) return rules;
    const known = { ...rules.times, inSeconds: unique([...rules.times.inSeconds, ...runs.pairs.flatMap(pathsInSeconds)]) };
    return { ...rules, times: learnedTimes(known, runs.pairs, runs.comparerOf({ ...rules, times: known })) };
  },
};
