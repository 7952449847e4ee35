/** For kinds of trial in which each problem has one cause. */
import { groupedBy, unique } from '../judge/paths.js';
import type { Message, Outcome } from '../observation.js';
import type { Profile } from '../profile.js';
import type { Trial } from '../trial.js';
import type { Assessment, Diagnosis, Objection, PlannedTrial, Problem } from './planned-trial.js';
import { remedyFor } from './remedies.js';
import type { Baselines } from './trial-kind.js';

export interface KnownProblem extends Problem, Omit<Diagnosis, 'culprit'> {}

export function diagnoseKnown({ profiles }: PlannedTrial, { problem }: Objection): Diagnosis {
  const { kind, group, remedy, subject, scope = 'route' } = problem as KnownProblem;
  const culprit = profiles[0] as Profile;
  return {
    kind,
    ...(group !== undefined && { group }),
    remedy: remedyFor(kind, culprit, remedy),
    ...(subject !== undefined && { subject }),
    scope,
    culprit,
  };
}

export const NO_BASELINES: Baselines = { usual: [], others: [] };

export function withoutBaselines(problem: Problem | undefined, outcome: Outcome): Assessment {
  return { objection: problem && { problem, outcome, expected: [] }, excuses: [] };
}

/** The fields of a trial that sends this request to one instance. */
export const sending = ({ name }: Profile): Omit<Trial, 'kind'> => ({ before: [], sent: [{ name }], instances: 1 });

/** One route may have several handlers, as in RPC, and `/step1` and `/step2` look like one route. Their messages tell them apart. */
export function oneOfEachHandler(profiles: readonly Profile[]): readonly Profile[] {
  const handlerOf = ({ route, result }: Profile): string =>
    JSON.stringify([route, unique(result.messages.map(({ signature }) => signature))]);
  return [...groupedBy(profiles, handlerOf).values()].flatMap((same) => same.slice(0, 1));
}

export const stepsBeforeResponse = ({ result }: Profile): readonly Message[] =>
  result.messages.filter(({ isStep, atMs }) => isStep && atMs < result.durationMs);
