/**
 * When did a failure become inevitable? Keeps a failing run up to a moment, draws everything later anew, and counts how many of these
 * continuations fail in the same way. The share rises where something happened that the failure needs. The search starts with a few moments
 * and adds others where the share rises most, until the step lies between two events that follow each other.
 */
import type { LikelihoodPoint, Likelihood } from '../../../reports/explanation.js';
import { importanceOf } from '../../../reports/story/importance.js';
import type { Micros } from '../../../src/core/ports.js';
import type { Run } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { Rerunner } from '../../runs/reruns.js';
import { type CaseVerdict, failsAlike } from '../../runs/case-verdict.js';
import type { WorkBudget } from '../../runs/work.js';

/** Continuations of each moment. */
export const CONTINUATIONS = 30;
const MOMENTS_MAX = 30;
/** Moments of the first look, which shows whether there is a step at all. */
const FIRST_MOMENTS = 7;
/** A smaller rise may be chance: the share of 30 continuations has a standard deviation of up to 9 %. */
const RISE_MIN = 0.2;
/** Events this close to each other belong to one step of the system. */
const AT_ONCE_MICROS: Micros = 2_000;

export interface LikelihoodBounds {
  /** No further moment is tried when it is spent. */
  readonly work: WorkBudget;
  readonly signal?: AbortSignal;
}

export const shareOf = ({ failing, runs }: LikelihoodPoint): number => failing / runs;

/**
 * Undefined if nothing could be tried within the bounds.
 * @param explaining the indices of the events that explain the failure. The turning point prefers them.
 */
export async function likelihoodOf(
  run: Run,
  trace: readonly TraceEvent[],
  verdict: CaseVerdict,
  rerun: Rerunner,
  { work, signal }: LikelihoodBounds,
  explaining: readonly number[] = [],
): Promise<Likelihood | undefined> {
  const failed = trace.find(({ index }) => index === run.violations[0]?.event) ?? trace.at(-1);
  if (failed === undefined) return undefined;
  const times = [
    ...new Set(trace.filter(({ at, body }) => at < failed.at && body.type !== 'send' && body.type !== 'deliver').map(({ at }) => at)),
  ];
  const isOver = (): boolean => work.isSpent || signal?.aborted === true;
  const points = new Map<Micros, LikelihoodPoint>();
  const tryAt = async (atMicros: Micros, from = 0): Promise<void> => {
    const continuations = Array.from({ length: CONTINUATIONS }, (_, nth) => rerun({ redraw: { afterMicros: atMicros, nth: from + nth } }));
    const verdicts = (await Promise.all(continuations)).map((one) => one.verdict);
    for (const one of verdicts) work.spend(one.work);
    const failing = verdicts.filter((other) => failsAlike(verdict, other)).length;
    const before = points.get(atMicros);
    points.set(atMicros, { atMicros, failing: failing + (before?.failing ?? 0), runs: CONTINUATIONS + (before?.runs ?? 0) });
  };
  const curve = (): readonly LikelihoodPoint[] => [
    ...[...points.values()].sort((a, b) => a.atMicros - b.atMicros),
    // Nothing is left to chance when everything stays as it is.
    { atMicros: failed.at, failing: CONTINUATIONS, runs: CONTINUATIONS },
  ];
  for (const time of spread(times, FIRST_MOMENTS)) if (!isOver()) await tryAt(time);
  if (points.size === 0) return undefined;
  while (points.size < MOMENTS_MAX && !isOver()) {
    const next = middleOf(steepest(curve()), times);
    if (next === undefined) break;
    await tryAt(next);
  }
  const step = steepest(curve());
  if (step === undefined || rise(step) < RISE_MIN) return { points: curve() };
  // The steepest of many steps may be steep by chance, so both ends are tried again.
  for (const { atMicros } of step) if (atMicros !== failed.at && !isOver()) await tryAt(atMicros, CONTINUATIONS);
  const again = step.map((point) => points.get(point.atMicros) ?? point) as unknown as Step;
  const [justBefore, after] = again;
  const between = trace.filter(({ at, index }) => at > justBefore.atMicros && at <= after.atMicros && index <= failed.index);
  const event = mostTelling(between.filter(({ index }) => explaining.includes(index))) ?? mostTelling(between);
  if (event === undefined || rise(again) < RISE_MIN) return { points: curve() };
  return { points: curve(), turningPoint: { event: event.index, before: beginningOf(justBefore, curve()), after } };
}

/** The event that says most, the earliest of several. */
const mostTelling = (events: readonly TraceEvent[]): TraceEvent | undefined =>
  events.reduce<TraceEvent | undefined>(
    (best, event) => (best === undefined || importanceOf(event) > importanceOf(best) ? event : best),
    undefined,
  );

/** Two neighbours on the curve. */
type Step = readonly [before: LikelihoodPoint, after: LikelihoodPoint];

const rise = ([before, after]: Step): number => shareOf(after) - shareOf(before);

function steepest(points: readonly LikelihoodPoint[]): Step | undefined {
  let best: Step | undefined;
  for (const [index, after] of points.entries()) {
    const before = points[index - 1];
    if (before !== undefined && (best === undefined || rise([before, after]) > rise(best))) best = [before, after];
  }
  return best;
}

/** The foot of the rise that this point is on: steps that follow each other at once are one. */
function beginningOf(point: LikelihoodPoint, points: readonly LikelihoodPoint[]): LikelihoodPoint {
  let at = points.findIndex(({ atMicros }) => atMicros === point.atMicros);
  for (let before = points[at - 1]; before !== undefined; before = points[at - 1]) {
    const here = points[at] ?? point;
    if (here.atMicros - before.atMicros > AT_ONCE_MICROS || rise([before, here]) < RISE_MIN) break;
    at -= 1;
  }
  return points[at] ?? point;
}

/** So many times from first to last, in even steps of events. */
const spread = (times: readonly Micros[], count: number): readonly Micros[] =>
  times.length <= count
    ? times
    : Array.from({ length: count }, (_, nth) => times[Math.floor((nth * (times.length - 1)) / (count - 1))] as Micros); // within bounds

/** The time of the event in the middle of a step; undefined when nothing happened between its ends. */
function middleOf(step: Step | undefined, times: readonly Micros[]): Micros | undefined {
  if (step === undefined) return undefined;
  const [before, after] = step;
  const between = times.filter((time) => time > before.atMicros && time < after.atMicros);
  return between[Math.floor(between.length / 2)];
}
