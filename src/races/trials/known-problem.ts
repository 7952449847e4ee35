/** For kinds of trial in which each problem has one cause. */
import type { Message } from '../observation.js';
import type { Profile } from '../profile.js';
import type { Trial } from '../trial.js';
import type { Diagnosis, Experiment, Objection, Problem } from './experiment.js';
import { remedyInStore } from './remedies.js';
import type { Baselines } from './trial-kind.js';

export interface KnownProblem extends Problem, Omit<Diagnosis, 'culprit'> {}

export function diagnoseKnown({ profiles }: Experiment, { problem }: Objection): Diagnosis {
  const { kind, remedy, scope = 'route' } = problem as KnownProblem;
  const culprit = profiles[0] as Profile;
  return { kind, remedy: remedyInStore(kind, culprit.result.messages) ?? remedy, scope, culprit };
}

export const NO_BASELINES: Baselines = { usual: [], others: [] };

/** The fields of a trial that sends this request to one instance. */
export const sending = ({ name }: Profile): Omit<Trial, 'kind'> => ({ before: [], sent: [{ name }], instances: 1 });

/** Requests with the same route run the same code. */
export const oneOfEachRoute = (profiles: readonly Profile[]): readonly Profile[] =>
  profiles.filter((profile) => profiles.find(({ route }) => route === profile.route) === profile);

export const stepsBeforeResponse = ({ result }: Profile): readonly Message[] =>
  result.messages.filter(({ isStep, atMs }) => isStep && atMs < result.durationMs);
