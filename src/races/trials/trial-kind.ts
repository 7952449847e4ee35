/** Contract: a kind of trial plans trials, plays each, and says what is wrong with an outcome. `index.ts` lists the kinds. */
import type { z } from 'zod';
import type { Habits } from '../habits.js';
import type { Judge } from '../judge/judge.js';
import type { Observation } from '../observation.js';
import type { TrialStage } from '../service/stage.js';
import type { Trial } from '../trial.js';
import type { Assessment, Crash, Diagnosis, FollowUp, Objection, PlannedTrial, Planning, TrialResult } from './planned-trial.js';

export interface Player<T extends Trial = Trial> {
  /** The values of `kind` in its trials. */
  readonly names: readonly T['kind'][];
  readonly schema: z.ZodType<T>;
  /** Whether it restarts a host or waits for minutes, so that it cannot share a running service with other trials. */
  needsOwnStart?(trial: T): boolean;
  /** Whether it cannot start from the data of an earlier run. */
  readonly needsSetup?: true;
  /** Runs inside the simulation. */
  play(trial: T, stage: TrialStage): Promise<Observation>;
}

export interface TrialKind<T extends Trial = Trial> extends Player<T> {
  /** Whether requests overlap in it. Findings of races and of interruptions have different causes. */
  readonly isRace: boolean;
  readonly rounds: readonly Round<T>[];
  /** Its name in `skip` and in the summary. */
  readonly option?: string;
  /** The counts of the summary to which a trial adds, if it has no `option`. */
  countsAs?(trial: T): readonly string[];
  /** Who takes part in a trial, each with what is done to it. By default its requests, with the `option`. */
  participantsOf?(planned: PlannedTrial<T>): readonly (readonly [name: string, tried: string])[];
  baselines(trial: T, habits: Habits): Baselines;
  /** What the report calls a baseline, if not by its requests. */
  labelOf?(this: void, baseline: Trial): string;
  /** It is pure. */
  assess(trial: T, observation: Observation, judge: Judge): Assessment;
  /** Plays the variants that a result calls for, and returns the results that stand in its place. */
  followUp?(result: TrialResult<T>, search: FollowUp): Promise<readonly TrialResult[]>;
  /** @param sources where the state differs from the nearest serial one */
  diagnose(planned: PlannedTrial<T>, objection: Objection, sources: readonly string[]): Diagnosis;
  /** What a crash of the app means in this trial, if it is no plain one. @param mayCrash see `failsOnCrash` */
  onCrash?(planned: PlannedTrial<T>, mayCrash: boolean): Crash;
  /** What was done, as a sentence without its period. */
  describe(planned: PlannedTrial<T>): string;
}

export interface Round<T extends Trial = Trial> {
  /** The rounds of all kinds run in this order. */
  readonly rank: number;
  plan(search: Planning): readonly PlannedTrial<T>[] | Promise<readonly PlannedTrial<T>[]>;
}

/** The serial trials whose outcomes a trial may have. Most outcomes equal a usual one, which saves running the others. */
export interface Baselines {
  readonly usual: readonly Trial[];
  readonly others: readonly Trial[];
}
