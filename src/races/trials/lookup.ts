/** Finds the kind of a trial. */
import { canonical } from '../../core/trace.js';
import type { Habits } from '../habits.js';
import { Judge } from '../judge/judge.js';
import type { Observation } from '../observation.js';
import { judgedByRule, SERIAL_ORDERS } from '../rules/rule-trials.js';
import { TOLERANCES } from '../tolerances/index.js';
import type { Trial } from '../trial.js';
import { concurrentKind } from './concurrent/concurrent.js';
import { withOthers } from './concurrent/rounds.js';
import { usesPlayer } from './disturbed/uses.js';
import { withFullDisk } from './full-disk.js';
import { TRIAL_KINDS } from './index.js';
import type { Assessment } from './planned-trial.js';
import { surveyPlayer } from './survey.js';
import type { Player, TrialKind } from './trial-kind.js';

/** Those that only watch the service are played like a trial, and never assessed. */
export const PLAYERS: readonly Player[] = [...TRIAL_KINDS, surveyPlayer, usesPlayer];

function among<Kind extends Player>(kinds: readonly Kind[], trial: Trial): Kind {
  const found = kinds.find(({ names }) => names.includes(trial.kind));
  if (found === undefined) throw new Error(`there is no kind of trial '${trial.kind}'`);
  return found;
}

/** In the order in which they are played. */
export const ROUNDS = [
  { ...SERIAL_ORDERS, option: undefined },
  ...TRIAL_KINDS.flatMap(({ rounds, option }) => rounds.map((round) => ({ ...round, option }))),
].sort((a, b) => a.rank - b.rank);
/** The place of the round in which each request meets itself. */
export const FIRST_RACES = ROUNDS.findIndex(({ plan }) => plan === concurrentKind.rounds[0]?.plan);
/** The place of the round in which different requests meet. */
export const PAIRS = ROUNDS.findIndex(({ plan }) => plan === withOthers);
export const OPTIONAL_KINDS: readonly string[] = [...new Set(TRIAL_KINDS.flatMap(({ option }) => option ?? []))];

export const playerOf = (trial: Trial): Player => among(PLAYERS, trial);

export function trialKindOf(trial: Trial): TrialKind {
  const own = among(TRIAL_KINDS, trial);
  return trial.rule === undefined ? own : judgedByRule(own);
}

/** Lets its kind assess a trial. If that fails, it does so again without the data that a tolerance takes out. */
export function assessTrial(trial: Trial, observation: Observation, judge: Judge): Assessment {
  const kind = trialKindOf(trial);
  const whole = kind.assess(trial, observation, judge);
  if (whole.objection !== undefined && observation.hasFilledDisk === true && trial.rule === undefined)
    return { ...whole, objection: withFullDisk(whole.objection, trial, kind) };
  const [narrowed] = whole.objection === undefined ? [] : TOLERANCES.flatMap((one) => one.narrows?.(trial, observation, judge) ?? []);
  if (narrowed === undefined) return whole;
  const { objection, excuses } = kind.assess(trial, narrowed.observation, new Judge(judge.comparer, narrowed.baselines));
  return objection === undefined ? { excuses: [...whole.excuses, ...excuses, ...narrowed.excuses] } : { ...whole, objection };
}

const distinct = (serials: readonly Trial[]): readonly Trial[] => [...new Map(serials.map((one) => [canonical(one), one])).values()];

/** The baselines of a trial, each once. `all` begins with `usual`. */
export function serialsOf(trial: Trial, habits: Habits): { readonly usual: readonly Trial[]; readonly all: readonly Trial[] } {
  const { usual, others } = trialKindOf(trial).baselines(trial, habits);
  const { settlesMs } = trial;
  const waiting = (serial: Trial): Trial => (settlesMs === undefined ? serial : { ...serial, settlesMs });
  return { usual: distinct(usual.map(waiting)), all: distinct([...usual, ...others].map(waiting)) };
}

/** The serial trials that a saved case is compared with, each with its number of seeds. Two show what a changed service generates. */
export function samplesOfCase(trial: Trial, habits: Habits): readonly (readonly [serial: Trial, seeds: number])[] {
  const { usual, all } = serialsOf(trial, habits);
  return all.map((serial, at) => [serial, at < usual.length ? 2 : 1]);
}
