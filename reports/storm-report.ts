/**
 * The report of a storm as plain data. It is the same for any number of workers, except for wall times. `storm --json` prints these fields,
 * so new ones may be added, but none may change.
 */
import type { Caveat, Profile, Seed } from '../src/core/run.js';
import type { CodeCoverage } from './code-coverage.js';
import type { CheckedSpec } from './overview/overview.js';
import { specsOf, type StormCrossCheck, whyUnconfirmed } from './cross-check.js';
import type { FailureGroup } from './failure-groups.js';
import type { Origin } from './origin.js';
import { counted, grouped } from './text.js';

/** How much of a spec's state graph the runs visited. A state counts as visited if any execution consistent with the log reaches it. */
export interface SpecFigures {
  readonly statesVisited: number;
  readonly statesReachable: number;
  readonly transitionsVisited: number;
  readonly transitionsReachable: number;
  /** States that were the only candidate at some moment. */
  readonly statesCertain: number;
}

/** The runs in which an invariant, or a check that a simulation states, had something to check. */
export interface InvariantFigures {
  readonly id: string;
  /** Absent for a check that a simulation states. */
  readonly statement?: string;
  /** `Module!Operator` of the spec that states the same. */
  readonly spec?: string;
  readonly runsExercised: number;
  /** Runs in which it was the first that was violated. */
  readonly runsViolated: number;
  /** The first run that exercised it, if a seed repeats one. */
  readonly example?: { readonly scenario: string; readonly seed: Seed };
  /** The same for the first run that violated it. */
  readonly violatedBy?: InvariantFigures['example'];
}

/** The steps that were compared with a spec, and the runs that had any. */
export interface SpecSteps extends Pick<CheckedSpec, 'realValues'> {
  readonly module: string;
  readonly steps: number;
  readonly runs: number;
}

export interface StormChecks {
  /** Runs that recorded what they checked. */
  readonly runs: number;
  readonly invariants: readonly InvariantFigures[];
  /** In the order of their ranks. */
  readonly specs: readonly SpecSteps[];
}

/** How many seeds drew a fault, and in how many of them it fired. */
export interface FaultFigures {
  readonly id: string;
  readonly seedsDrawn: number;
  readonly seedsFired: number;
}

/** How many distinct steps of servers the runs with faults at steps have reached, and how many of them had each kind of fault before them. */
export interface StepFigures {
  readonly seen: number;
  readonly crashed: number;
  readonly paused: number;
  readonly isolated: number;
  /** Steps without any fault, sorted. */
  readonly neverHit: readonly string[];
}

/** Estimate for one kind of behaviour. */
export interface NewBehaviour {
  /** The chance that one more run shows a new behaviour. It equals the share of runs that showed a behaviour that no other run did. */
  readonly probability: number;
  /** Behaviours that exactly one run showed. */
  readonly singletons: number;
  readonly behaviours: number;
}

export interface Discovery {
  readonly runs: number;
  readonly behaviours: number;
}

/** Good-Turing estimate for all kinds of behaviour together, and for each. */
export interface NewBehaviourEstimate extends NewBehaviour {
  readonly runs: number;
  /**
   * `goals`: coverage goals. `faultsWithGoals`: pairs of a fault that fired and a goal of the same run. `failures`: their kinds.
   * `specStates`.
   */
  readonly kinds: Readonly<Record<string, NewBehaviour>>;
}

/** What no run has tried. It does not fail a storm. */
export interface Untried {
  /** Settings that had their normal value in every run. */
  readonly knobs: readonly string[];
  /** By family of faults: the subsystems that never worked while such a fault was active. Families without any are left out. */
  readonly pairs: Readonly<Record<string, readonly string[]>>;
  readonly api: readonly string[];
}

export interface StormReport {
  /** What its seeds belong to. Absent if it was not recorded. */
  readonly origin?: Origin;
  /** With --coverage only. */
  readonly codeCoverage?: CodeCoverage;
  readonly scenarios: readonly { readonly id: string; readonly seeds: number; readonly failed: number }[];
  /** Each seed ran only in the scenario that it chose. `scenarios` then has those that ran, the most frequent first. */
  readonly chosenBySeed?: true;
  /** The scenarios with `needsPassingRun` of which every run has failed. */
  readonly withoutPass?: readonly string[];
  /** For each simulation whose run before the seeds has failed, although it needs no faults and no seed fails: that failure. */
  readonly failedBeforeSeeds?: readonly string[];
  /** What a simulation has asked to check, and no run has checked, in one sentence each. The storm is then undecided. */
  readonly unjudged?: readonly string[];
  readonly profile: Profile;
  /** No profile was named, so each simulation had its own faults. `profile` is `swarm` if these differ or are a list. */
  readonly ownFaults?: true;
  readonly bug: string | null;
  readonly from: Seed;
  readonly shard: { readonly index: number; readonly of: number };
  /** Shards whose directories `report` was not given. Absent if there are none. */
  readonly missingShards?: readonly number[];
  /** Runs that were done, and runs of the plan that were not. */
  readonly seeds: number;
  readonly notRun: number;
  /** Why the storm ended early; null when it did not. */
  readonly stopped: 'budget' | 'fail-fast' | 'interrupted' | 'queue-lost' | null;
  /** The runs that a signal has cut off. One of them may hang. Absent if there were none. */
  readonly running?: readonly { readonly scenario: string; readonly seed: Seed; readonly reproduce: string }[];
  readonly passed: number;
  /** Includes the runs of accepted groups. */
  readonly failed: number;
  /** By their mildest cause that is not accepted, and then the smallest first. */
  readonly failures: readonly FailureGroup[];
  /** The reruns that looked for what failures need, and the budget of one command. Absent if no run failed. */
  readonly examination?: { readonly notExamined: number; readonly reruns: number; readonly rerunsMax: number };
  /** The failed runs in accepted groups, and the accepted ids that no group has. Absent if the project accepts none. */
  readonly accepted?: { readonly runs: number; readonly unseen: readonly string[] };
  readonly faults: readonly FaultFigures[];
  /** Absent if no run had faults at steps. */
  readonly steps?: StepFigures;
  /** Drawn several times and never fired. */
  readonly inert: readonly string[];
  /** Fired, but changed nothing in any run that was repeated without them; null when that was not tried. */
  readonly withoutEffect: readonly string[] | null;
  /** For each coverage goal, how many runs reached it. */
  readonly sometimes: Readonly<Record<string, number>>;
  readonly neverReached: readonly string[];
  /** How runs differed from the real system, each with the number of such runs. Absent if none did. */
  readonly caveats?: readonly (Caveat & { readonly runs: number })[];
  /** Absent for scenarios without knobs and means, and if the results do not say. */
  readonly untried?: Untried;
  /** Runs that branched from an earlier one. Absent without `--guided`. */
  readonly guidedRuns?: number;
  /** Whether missing coverage (`inert`, `withoutEffect`, `neverReached`) fails this storm, and by which rule. */
  readonly coverage: {
    readonly decides: boolean;
    readonly rule: string;
    /** Coverage goals alone decide: a small system of a user's own need not feel every fault of a profile. */
    readonly goalsOnly?: true;
    /** Where seeds choose their scenarios, only these decide: goals never reached and faults that never fired, although they are common. */
    readonly unexplained?: { readonly goals: readonly string[]; readonly faults: readonly string[] };
  };
  /** Runs that were repeated, and how many of them then differed. */
  readonly determinismChecks: { readonly checked: number; readonly differed: number };
  /** By module; only specs that the runs were checked against. */
  readonly spec: Readonly<Record<string, SpecFigures>>;
  /** Absent if no run recorded what it checked. */
  readonly checks?: StormChecks;
  /** Those of the failed runs that are not known to be wrong, because TLC gave no verdict on them. */
  readonly undecided?: number;
  /** What TLC has judged; absent without `--tlc`. */
  readonly tlc?: StormCrossCheck;
  readonly newBehaviourEstimate: NewBehaviourEstimate;
  /** For each kind of behaviour, how many were known after how many runs, in the order of the plan. Some points of the curve, with its last. */
  readonly discoveries?: Readonly<Record<string, readonly Discovery[]>>;
  /** How many runs each machine did; absent when the storm was not shared. */
  readonly machines?: readonly { readonly name: string; readonly runs: number }[];
  readonly wallMs: number;
  /** Of the last session, when a storm was resumed. */
  readonly seedsPerSecond: number;
}

/** Of a stored pass. */
export const AWAITS_TLC: Caveat = { id: 'awaits-tlc', text: 'The storm ended before TLC judged the run. --resume runs it again.' };

/** Failed runs that fail the storm. */
export const newFailuresOf = ({ failed, accepted }: StormReport): number => failed - (accepted?.runs ?? 0);

/** With which faults a storm ran. */
export const faultsText = ({ profile, ownFaults }: StormReport): string =>
  ownFaults === true && profile === 'swarm' ? "each simulation's own faults" : `profile ${profile}`;

/** What no run covered, one line each. */
export const gapsOf = ({
  inert,
  withoutEffect,
  neverReached,
}: Pick<StormReport, 'inert' | 'withoutEffect' | 'neverReached'>): readonly string[] => [
  ...inert.map((id) => `never fired: ${id}`),
  ...(withoutEffect ?? []).map((id) => `without effect: ${id}`),
  ...neverReached.map((name) => `never reached: ${name}`),
];

/** The gaps in its coverage that fail the storm, one line each. */
export function failingGapsOf(storm: StormReport): readonly string[] {
  const { decides, goalsOnly, unexplained } = storm.coverage;
  if (!decides) return [];
  if (unexplained !== undefined) return gapsOf({ inert: unexplained.faults, withoutEffect: null, neverReached: unexplained.goals });
  return gapsOf(goalsOnly === true ? { inert: [], withoutEffect: null, neverReached: storm.neverReached } : storm);
}

export const failsCoverage = (storm: StormReport): boolean => failingGapsOf(storm).length > 0;

/** Whether a fault without effect fails a storm with this rule. */
export const needsFaultEffects = ({ decides, goalsOnly, unexplained }: StormReport['coverage']): boolean =>
  decides && goalsOnly !== true && unexplained === undefined;

/** Whether a fault without effect would fail the storm, and nothing has looked for one. */
export const lacksFaultEffects = ({ coverage, withoutEffect }: StormReport): boolean =>
  needsFaultEffects(coverage) && withoutEffect === null;

/** Why the storm cannot pass even if no run failed. Undefined if it can. */
export function whyUndecided(storm: StormReport): string | undefined {
  const { missingShards, seeds, stopped, notRun } = storm;
  if (missingShards !== undefined) return `No results of shard ${missingShards.join(', ')}: name the directories of all shards.`;
  if (seeds === 0) return 'No run has finished, so nothing was tested.';
  // Stored results may have this caveat.
  if (storm.caveats?.some(({ id }) => id === 'postgres/serialized-transactions') === true)
    return 'Transactions of postgres() could not overlap, so their races were not tested.';
  if (storm.caveats?.some(({ id }) => id === AWAITS_TLC.id) === true)
    return 'The storm did not finish: TLC has not judged all of its runs.';
  if (storm.undecided !== undefined) return `TLC gave no verdict on ${counted(storm.undecided, 'run')}.`;
  const hasNoSample = storm.tlc?.followed !== undefined && storm.tlc.runs.length === 0;
  const unconfirmed = storm.tlc === undefined || hasNoSample ? undefined : whyUnconfirmed(specsOf(storm.tlc));
  if (unconfirmed !== undefined) return unconfirmed;
  const hasOnlyAccepted = storm.failed > 0 && newFailuresOf(storm) === 0;
  if (hasOnlyAccepted && storm.withoutPass !== undefined)
    return `No run has passed in ${storm.withoutPass.join(', ')}: each has an accepted failure. Fix one of those, or set 'needsPassingRun: false'.`;
  if (storm.unjudged !== undefined) return `The storm is undecided. ${storm.unjudged.join(' ')}`;
  // The user asked for these ends.
  if (stopped === 'budget' || (stopped === 'fail-fast' && !hasOnlyAccepted)) return undefined;
  if (notRun > 0) return `The storm did not finish: ${counted(notRun, 'run')} ${notRun === 1 ? 'has' : 'have'} no result.`;
  return stopped !== null && lacksFaultEffects(storm) ? 'The storm did not finish: it ended before its last check.' : undefined;
}

/** How many failures were examined, and what to do about the others. Undefined if that took no rerun and left none. */
export function examinationText({ examination, failed }: StormReport): string | undefined {
  if (examination === undefined || examination.reruns + examination.notExamined === 0) return undefined;
  const { notExamined, reruns, rerunsMax } = examination;
  if (reruns === 0)
    return `${grouped(failed - notExamined)} of ${counted(failed, 'failure')}, without reruns; ${grouped(notExamined)} not examined`;
  const spent = `${counted(reruns, 'rerun')} (budget ${grouped(rerunsMax)})`;
  if (notExamined === 0) return `${failed === 1 ? 'the failure' : `all ${grouped(failed)} failures`}, in ${spent}`;
  return `${grouped(failed - notExamined)} of ${counted(failed, 'failure')}, in ${spent}; ${grouped(notExamined)} not examined: raise --reruns`;
}
