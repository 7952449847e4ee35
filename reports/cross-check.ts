/** What TLC says about runs, as plain data and in words. `--json` prints these fields, so new ones may be added, but none may change. */
import type { Seed } from '../src/core/run.js';
import { counted, grouped } from './text.js';

/**
 * - `confirmed`: TLC has followed every step that the run compared with the spec, and the invariants of the spec hold on the way.
 * - `rejected`: TLC objects to a run that has failed, for that reason or for another one.
 * - `disagrees`: TLC objects to a run that has passed, or accepts steps that the simulator has rejected.
 * - `undecided`: TLC gave no verdict on some steps.
 */
export const CROSS_CHECK_RESULTS = ['confirmed', 'rejected', 'disagrees', 'undecided'] as const;

export interface SpecCrossCheck {
  readonly module: string;
  readonly result: (typeof CROSS_CHECK_RESULTS)[number];
  readonly steps: number;
  /** TLC has followed the run itself, with its real values. Otherwise it has replayed the run's path through the state graph. */
  readonly hasValues?: true | undefined;
  /** Why it is not confirmed. */
  readonly reason?: string | undefined;
  /** Index of the event that TLC objects to, if it names one. */
  readonly event?: number | undefined;
}

export interface CrossCheck {
  /** Of TLC. */
  readonly version: string;
  /** Only the specs of which the run had a step. */
  readonly specs: readonly SpecCrossCheck[];
}

/** A run of a storm, with the specs for which it was chosen. */
export interface SampledRun {
  readonly scenario: string;
  readonly seed: Seed;
  readonly events: number;
  readonly traceHash: string;
  /** The command that repeats it with TLC. */
  readonly reproduce: string;
  readonly specs: readonly SpecCrossCheck[];
}

/** The runs of a storm that TLC has followed with their real values. One that it rejects is among the failures. */
export interface FollowedRuns {
  readonly runs: number;
  readonly specs: readonly { readonly module: string; readonly runs: number; readonly actions: number }[];
}

export interface StormCrossCheck {
  readonly version: string;
  /** Absent if there are none. */
  readonly followed?: FollowedRuns | undefined;
  /** It is not part of the storm's own `wallMs`. Absent before 0.7.0. */
  readonly wallMs?: number | undefined;
  /** The sample for the other specs. */
  readonly runs: readonly SampledRun[];
  /** Specs of which no passing run had a step. */
  readonly unchecked: readonly string[];
}

export const withResult = (specs: readonly SpecCrossCheck[], result: SpecCrossCheck['result']): readonly SpecCrossCheck[] =>
  specs.filter((spec) => spec.result === result);

export const specsOf = ({ runs }: StormCrossCheck): readonly SpecCrossCheck[] => runs.flatMap(({ specs }) => specs);

/** Why a cross-check proves nothing although TLC has not objected. Undefined if it confirms everything. */
export function whyUnconfirmed(specs: readonly SpecCrossCheck[]): string | undefined {
  if (specs.length === 0) return 'TLC had nothing to check: there was no step of a spec.';
  const [undecided] = withResult(specs, 'undecided');
  return undecided === undefined ? undefined : `TLC gave no verdict on ${undecided.module}: ${undecided.reason ?? ''}`;
}

/** A spec counts only if TLC has confirmed it in every run that was checked against it. */
function confirmedText(version: string, specs: readonly SpecCrossCheck[]): string {
  const modules = [...new Set(specs.map(({ module }) => module))];
  const confirmed = modules.filter((name) => specs.every(({ module, result }) => module !== name || result === 'confirmed'));
  if (confirmed.length === 0) return `TLC ${version} confirms no spec`;
  const steps = specs.filter(({ module }) => confirmed.includes(module)).reduce((sum, spec) => sum + spec.steps, 0);
  const which =
    confirmed.length === modules.length ? counted(modules.length, 'spec') : `${confirmed.length} of ${counted(modules.length, 'spec')}`;
  return `TLC ${version} confirms ${grouped(steps)} ${steps === 1 ? 'step' : 'steps'} of ${which}`;
}

const objectionsOf = (specs: readonly SpecCrossCheck[]): readonly string[] =>
  specs.flatMap(({ module, result, reason = '' }) => (result === 'confirmed' ? [] : [`${module}: ${reason}`]));

/** One sentence for all specs, and one for each that is not confirmed. */
export const crossCheckLines = ({ version, specs }: CrossCheck): readonly string[] =>
  specs.length === 0 ? [whyUnconfirmed(specs) ?? ''] : [confirmedText(version, specs) + valuesText(specs), ...objectionsOf(specs)];

const actionsText = (count: number): string => `${grouped(count)} ${count === 1 ? 'action' : 'actions'}`;

function valuesText(specs: readonly SpecCrossCheck[]): string {
  const followed = withResult(specs, 'confirmed').filter(({ hasValues }) => hasValues);
  const actions = followed.reduce((sum, { steps }) => sum + steps, 0);
  return actions === 0 ? '' : ` in 1 run, with the real values of ${actionsText(actions)} of ${counted(followed.length, 'spec')}`;
}

function followedText(version: string, { runs, specs }: FollowedRuns): string {
  const actions = specs.reduce((sum, spec) => sum + spec.actions, 0);
  const names = specs.map(({ module }) => module).join(', ');
  return `TLC ${version} has judged ${counted(runs, 'run')} and ${actionsText(actions)}, with their real values, against ${names}`;
}

export function stormCrossCheckLines(check: StormCrossCheck): readonly string[] {
  const { version, followed, runs, unchecked } = check;
  if (runs.length === 0 && followed === undefined) return ['TLC had nothing to check: no run that passed had a step of a spec'];
  return [
    ...(followed === undefined ? [] : [followedText(version, followed)]),
    ...(runs.length === 0 ? [] : [`${confirmedText(version, specsOf(check))} in a sample of ${counted(runs.length, 'run')}`]),
    ...(unchecked.length === 0 ? [] : [`not checked, because no run that passed had a step: ${unchecked.join(', ')}`]),
  ];
}

/** `seed 4 of bank: KelpieWAL confirmed (70 steps)`. */
export const sampledRunText = ({ scenario, seed, specs }: SampledRun): string =>
  `seed ${seed} of ${scenario}: ${specs.map(({ module, result, steps }) => `${module} ${result} (${counted(steps, 'step')})`).join(', ')}`;
