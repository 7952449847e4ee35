/** What TLC says about runs, as plain data and in words. `--json` prints these fields, so new ones may be added, but none may change. */
import type { FollowedByTlc, Run, Seed } from '../src/core/run.js';
import { counted, grouped } from './text.js';

/**
 * - `confirmed`: TLC has followed every step that the run compared with the spec, and the invariants of the spec hold on the way.
 * - `rejected`: TLC objects to a run that has failed, for that reason or for another one.
 * - `undecided`: TLC gave no verdict on some steps.
 */
export const CROSS_CHECK_RESULTS = ['confirmed', 'rejected', 'undecided'] as const;

export interface SpecCrossCheck {
  readonly module: string;
  readonly result: (typeof CROSS_CHECK_RESULTS)[number];
  readonly steps: number;
  /** TLC has followed the run itself, with its real values. Otherwise it has followed it through a small model. */
  readonly hasValues?: true | undefined;
  readonly left?: FollowedByTlc['left'] | undefined;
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
  /** The scenario declares that none of the specs describes it. */
  readonly isWithoutSpecs?: true;
}

/** A run of a storm, with the small models of which it had a step. */
export interface SampledRun {
  readonly scenario: string;
  readonly seed: Seed;
  readonly events: number;
  readonly traceHash: string;
  /** The command that repeats it with TLC. */
  readonly reproduce: string;
  readonly specs: readonly SpecCrossCheck[];
}

/** The runs of a storm that TLC has followed, and the specs that had their real values. One that it rejects is among the failures. */
export interface FollowedRuns {
  readonly runs: number;
  readonly specs: readonly { readonly module: string; readonly runs: number; readonly actions: number }[];
  readonly left?: FollowedByTlc['left'] | undefined;
}

export interface StormCrossCheck {
  readonly version: string;
  /** Absent if there are none. */
  readonly followed?: FollowedRuns | undefined;
  /** The time for TLC after the storm's own `wallMs`. It is 0 if TLC ran beside the seeds. */
  readonly wallMs?: number | undefined;
  /** The sample for the other specs. */
  readonly runs: readonly SampledRun[];
  /** Specs of which TLC got no step. */
  readonly unchecked: readonly string[];
}

const RESULTS = { accepted: 'confirmed', rejected: 'rejected', undecided: 'undecided' } as const;

/** @param divergences those that the state graph has found */
export function specCrossCheckOf(module: string, followed: FollowedByTlc, divergences: number): SpecCrossCheck {
  const { result, actions: steps, reason, left, isPath } = followed;
  if (isPath && result === 'accepted' && divergences > 0)
    return { module, result: 'rejected', steps, reason: 'the state graph rejects the run, and TLC finds no false conjunct' };
  return { module, result: RESULTS[result], steps, ...(!isPath && { hasValues: true }), ...(reason && { reason }), ...(left && { left }) };
}

/** Whether a run has not passed only because its steps got no verdict. */
export const isUndecided = ({ verdict, spec }: Pick<Run, 'verdict' | 'spec'>): boolean =>
  verdict === 'unknown' && Object.values(spec).some(({ tlc, evaluated }) => (tlc ?? evaluated)?.result === 'undecided');

/** The instances of these specs whose judging has ended early, by reason. Undefined if there is none. */
export function leftIn(specs: readonly Pick<SpecCrossCheck, 'left'>[]): FollowedByTlc['left'] {
  const all: Record<string, number> = {};
  for (const [why, count] of specs.flatMap(({ left = {} }) => Object.entries(left))) all[why] = count + (all[why] ?? 0);
  return Object.keys(all).length === 0 ? undefined : all;
}

const withResult = (specs: readonly SpecCrossCheck[], result: SpecCrossCheck['result']): readonly SpecCrossCheck[] =>
  specs.filter((spec) => spec.result === result);

export const specsOf = ({ runs }: StormCrossCheck): readonly SpecCrossCheck[] => runs.flatMap(({ specs }) => specs);

/** Why a cross-check proves nothing although TLC has not objected. Undefined if it confirms everything. */
export function whyUnconfirmed(specs: readonly SpecCrossCheck[]): string | undefined {
  if (specs.length === 0) return 'TLC had nothing to check: there was no step of a spec.';
  const [undecided] = withResult(specs, 'undecided');
  return undecided === undefined ? undefined : `TLC gave no verdict on ${undecided.module}: ${undecided.reason ?? ''}`;
}

const stepsText = (count: number): string => `${grouped(count)} ${count === 1 ? 'step' : 'steps'}`;
const namesOf = (specs: readonly { readonly module: string }[]): string => specs.map(({ module }) => module).join(', ');

const leftLines = (left: FollowedByTlc['left'] = {}): readonly string[] =>
  Object.entries(left).map(([why, count]) => `${counted(count, 'instance')} judged only in part, because ${why}`);

function verdictText({ version, specs }: CrossCheck): string {
  const rejected = withResult(specs, 'rejected');
  const undecided = withResult(specs, 'undecided');
  const among = specs.length === 1 ? '' : `, of ${counted(specs.length, 'spec')}`;
  if (rejected.length > 0) return `TLC ${version} rejects the run in ${namesOf(rejected)}${among}`;
  if (undecided.length > 0) return `TLC ${version} gives no verdict on ${namesOf(undecided)}${among}`;
  // As in the overview, a spec of which only conditions were checked is not counted.
  const followed = specs.some(({ steps }) => steps > 0) ? specs.filter(({ steps }) => steps > 0) : specs;
  const real = followed.filter(({ hasValues }) => hasValues).length;
  const how =
    real === followed.length
      ? ', with real values'
      : real === 0
        ? ', as small models'
        : `: ${real} with real values, and ${followed.length - real} as small models`;
  return `TLC ${version} confirms ${stepsText(followed.reduce((sum, { steps }) => sum + steps, 0))} of ${counted(followed.length, 'spec')}${how}`;
}

/** One sentence for all specs, and one for each that is not confirmed. @param shown a reason that the report has given already */
export function crossCheckLines(check: CrossCheck, shown?: string): readonly string[] {
  const { specs } = check;
  if (specs.length === 0) return [whyUnconfirmed(specs) ?? ''];
  const objections = specs.flatMap(({ module, reason }) => (reason === undefined || reason === shown ? [] : [`${module}: ${reason}`]));
  return [verdictText(check), ...objections, ...leftLines(leftIn(specs))];
}

export function stormCrossCheckLines(check: StormCrossCheck): readonly string[] {
  const { version, runs, followed = { runs: runs.length, specs: [] }, unchecked } = check;
  if (followed.runs === 0) return ['TLC had nothing to check: no run had a step of a spec'];
  const sampled = specsOf(check);
  const steps = [...followed.specs.map(({ actions }) => actions), ...sampled.map((spec) => spec.steps)].reduce((sum, one) => sum + one, 0);
  const small = counted(new Set(sampled.map(({ module }) => module)).size, 'small model');
  const parts = [
    ...(followed.specs.length === 0 ? [] : [`${namesOf(followed.specs)} with real values`]),
    ...(runs.length === 0 ? [] : [`${small} in ${grouped(runs.length)} of these runs`]),
  ];
  return [
    `TLC ${version} has judged ${counted(followed.runs, 'run')} and ${stepsText(steps)}: ${parts.join(', and ')}`,
    ...leftLines(followed.left),
    ...(unchecked.length === 0 ? [] : [`TLC got no step of ${unchecked.join(', ')}`]),
  ];
}

/** `seed 4 of bank: KelpieWAL confirmed (70 steps)`. */
export const sampledRunText = ({ scenario, seed, specs }: SampledRun): string =>
  `seed ${seed} of ${scenario}: ${specs.map(({ module, result, steps }) => `${module} ${result} (${counted(steps, 'step')})`).join(', ')}`;
