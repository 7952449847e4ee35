/**
 * The one search for what a failure needs: its own run again, each time without one part. So every result is a fact about that run, which
 * `replay --without-fault` repeats. To find a smaller run is the job of shrinking.
 */
import type { Explanation, FaultImpact, FaultTrial, TrialResult } from '../../../reports/explanation.js';
import { absencesOf } from '../../../src/core/absence-kinds.js';
import type { FaultDraw, Run } from '../../../src/core/run.js';
import { type CaseVerdict, failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { Budgeted } from '../../runs/reruns.js';
import { inOtherSchedules } from './other-schedules.js';
import { nameOf, namesOf } from './suspects.js';

/** With more kinds of faults, their impacts would take too long. */
const IMPACTS_MAX = 30;

export interface Trial<Part> {
  readonly part: Part;
  /** Of the run without it. */
  readonly verdict: CaseVerdict;
  readonly result: TrialResult;
}

function resultOf(failure: CaseVerdict, without: CaseVerdict): TrialResult {
  if (without.verdict === 'pass') return 'passes';
  if (!failsAlike(failure, without)) return 'fails differently';
  return without.wording === failure.wording ? 'fails the same' : 'fails alike';
}

export const keepsFailure = ({ result }: Pick<Trial<unknown>, 'result'>): boolean =>
  result === 'fails the same' || result === 'fails alike';

/** @param judge runs the case without this part. A part for which it has no verdict gets no trial. */
export async function withoutEach<Part>(
  failure: CaseVerdict,
  parts: readonly Part[],
  judge: (part: Part) => Promise<CaseVerdict | undefined>,
): Promise<readonly Trial<Part>[]> {
  const verdicts = await Promise.all(parts.map(judge));
  return parts.flatMap((part, nth) => {
    const verdict = verdicts[nth];
    return verdict === undefined ? [] : [{ part, verdict, result: resultOf(failure, verdict) }];
  });
}

/** Computed words tell the failures of a named check apart, but they may only be in another order. That is too little to blame a fault. */
const showsNeed = (trial: Trial<FaultDraw>, { invariant }: CaseVerdict): boolean =>
  !keepsFailure(trial) && (invariant === null || invariant === 'assert' || trial.verdict.invariant !== invariant);

const labelsOf = (faults: readonly FaultDraw[]): readonly string[] => faults.map(({ label }) => label);

/** A run that has reached a limit, or has ended its thread, does not show whether the failure is gone. */
async function decided(runs: Budgeted, disabled: readonly string[]): Promise<CaseVerdict | undefined> {
  const verdict = await runs.verdict({ disabled });
  return verdict?.work === undefined || verdict.verdict === 'unknown' ? undefined : verdict;
}

export type Needs = Pick<Explanation, 'neededFaults' | 'neededAbsences' | 'areAbsencesConfirmed' | 'failsWithoutFaults'>;

/**
 * @param suspects the faults that have fired, the likeliest first
 * @param tried those of them that are worth a run
 */
export async function needsOf(run: Run, suspects: readonly FaultDraw[], runs: Budgeted, tried = suspects): Promise<Needs> {
  if (suspects.length === 0) return neededAbsences(run, runs);
  const failure = verdictOf(run);
  const withoutAll = async (faults: readonly FaultDraw[]): Promise<Trial<unknown> | undefined> =>
    (await withoutEach(failure, [labelsOf(faults)], (labels) => decided(runs, labels)))[0];
  const none = await withoutAll(run.case.faults);
  const failsWithoutFaults = none && keepsFailure(none);
  const trials = failsWithoutFaults === true ? [] : await withoutEach(failure, tried, ({ label }) => decided(runs, [label]));
  if (none === undefined && trials.length === 0) return {};
  const needed = run.case.faults.filter((fault) => trials.some((trial) => trial.part === fault && showsNeed(trial, failure)));
  const others = suspects.filter((fault) => !needed.includes(fault));
  const rest = run.case.faults.filter((fault) => !needed.includes(fault));
  const areEnough = needed.length > 0 && others.length > 0 && (await withoutAll(rest))?.result === 'fails the same';
  const { confirmed, incidental } = await inOtherSchedules(run, labelsOf(needed), runs.renewed());
  return {
    neededFaults: {
      labels: labelsOf(needed),
      names: namesOf(needed),
      others: others.length,
      isSmallest: failsWithoutFaults === true || areEnough || trials.length === suspects.length,
      areEnough,
      trials: trials.map((trial) => faultTrialOf(trial, incidental)),
      confirmed,
      confirmedNames: namesOf(needed.filter(({ label }) => confirmed.includes(label))),
    },
    ...(failsWithoutFaults !== undefined && { failsWithoutFaults }),
    ...(failsWithoutFaults === true && (await neededAbsences(run, runs))),
  };
}

const faultTrialOf = ({ part, verdict, result }: Trial<FaultDraw>, incidental: readonly string[]): FaultTrial => ({
  label: part.label,
  name: nameOf(part),
  result,
  ...(result === 'fails differently' && { failure: verdict.signature }),
  ...(incidental.includes(part.label) && { isIncidental: true }),
});

/** For a failure that needs no fault: the late joins and planned restarts that it needs instead. */
async function neededAbsences(run: Run, runs: Budgeted): Promise<Needs> {
  const trials = await withoutEach(verdictOf(run), absencesOf(run.case.workload), (absence) => decided(runs, [absence]));
  const needed = trials.filter((trial) => !keepsFailure(trial)).map(({ part }) => part);
  if (needed.length === 0) return {};
  const { confirmed } = await inOtherSchedules(run, needed, runs.renewed());
  return { neededAbsences: needed, areAbsencesConfirmed: confirmed.length === needed.length };
}

export type FaultImpacts = Pick<Explanation, 'faultEffects' | 'failsWithoutFaults'>;

/**
 * What each kind of fault changes, also in a run that passes.
 * @param judge runs the case without the faults that have these labels. If it has no verdict for one run, there are no impacts.
 */
export async function faultImpacts(
  run: Run,
  judge: (disabled: readonly string[]) => Promise<CaseVerdict | undefined>,
): Promise<FaultImpacts> {
  const { faults } = run.case;
  const ids = run.faults.filter(({ fired }) => fired > 0).map(({ id }) => id);
  if (faults.length === 0 || ids.length > IMPACTS_MAX) return {};
  if (ids.length === 0) return { faultEffects: [] };
  const [whole, none] = await Promise.all([judge([]), judge(labelsOf(faults))]);
  if (whole === undefined || none === undefined) return {};
  const trials = await withoutEach(whole, ids, (id) => judge(labelsOf(faults.filter((fault) => fault.id === id))));
  if (trials.length < ids.length) return {};
  return { faultEffects: trials.map((trial) => impactOf(trial, whole)), failsWithoutFaults: failsAlike(whole, none) };
}

function impactOf({ part: id, verdict: { verdict, invariant, effects } }: Trial<string>, whole: CaseVerdict): FaultImpact {
  const isAlike = verdict === whole.verdict && invariant === whole.invariant;
  return { id, effect: effects === whole.effects ? 'none' : isAlike ? 'events' : 'verdict', verdict, invariant };
}
