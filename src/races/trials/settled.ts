/**
 * A state that looks wrong may only be early. Suppose a kill leaves an order `pending`, and a sweep cancels such orders after five minutes. So the
 * trial is played again with time for the service to settle. If the service works on the wrong data meanwhile, that play stands for the trial.
 */
import type { Fact } from '../facts.js';
import { HORIZONS_MS } from '../service/settling.js';
import { isRead } from '../sources.js';
import type { Trial } from '../trial.js';
import type { FollowUp, Objection, PlannedTrial, TrialResult } from './planned-trial.js';

type Search = Pick<FollowUp, 'comparer' | 'observe' | 'assess'>;

export const settledWithin = <T extends Trial>(trial: T, settlesMs: number): T => ({ ...trial, settlesMs });

/** The sources in which the state differs from a serial one. Jobs write those in `rewritten` even if they find no work. */
function doubtedIn(state: readonly Fact[], { expected }: Objection, { rewritten = [] }: Trial, { comparer }: Search): readonly string[] {
  const serials = expected.flatMap(({ outcomes }) => outcomes);
  const differing = serials.flatMap((serial) => comparer.differing(state, serial.state));
  return differing.filter((source) => !isRead(source) && !rewritten.includes(source));
}

/** Whether the service changes these sources after serial runs too. */
async function changesAnyway(sources: readonly string[], { expected: [baseline] }: Objection, search: Search): Promise<boolean> {
  const early = baseline?.outcomes[0];
  if (baseline === undefined || early === undefined) return false;
  const late = await search.observe({ trial: settledWithin(baseline.serial, Math.max(...HORIZONS_MS)), profiles: [] });
  return search.comparer.workBetween(early.state, late?.state ?? []).some((source) => sources.includes(source));
}

/**
 * Returns the result after the shortest wait that covers the service's work on the wrong data, or else the given one. A longer wait than needed
 * would let keys and tokens expire.
 * @param isRace whether requests overlapped. A job that removes all holds after ten minutes does not repair a double booking.
 */
export async function onceSettled<T extends Trial>(result: TrialResult<T>, search: Search, isRace: boolean): Promise<TrialResult<T>> {
  const { planned, observation, objection } = result;
  if (observation === undefined || objection === undefined) return result;
  if (objection.problem.showsBodies === true || planned.trial.settlesMs !== undefined) return result;
  const doubted = doubtedIn(observation.state, objection, planned.trial, search);
  if (doubted.length === 0) return result;

  const variants = HORIZONS_MS.map((ms): PlannedTrial<T> => ({ ...planned, trial: settledWithin(planned.trial, ms) }));
  const longest = variants.pop() as PlannedTrial<T>;
  const last = await search.observe(longest);
  const workAfter = (state: readonly Fact[]): readonly string[] =>
    search.comparer.workBetween(state, last?.state ?? state).filter((source) => doubted.includes(source));
  const work = workAfter(observation.state);
  if (work.length === 0 || (isRace && (await changesAnyway(work, objection, search)))) return result;

  for (const variant of variants) {
    const { state = observation.state } = (await search.observe(variant)) ?? {};
    if (workAfter(state).length === 0) return search.assess(variant);
  }
  return search.assess(longest);
}
