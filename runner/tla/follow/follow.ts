/**
 * Contract of this directory: the steps of runs are followed through an unchanged spec, without its state graph. `step-recorder.ts` collects
 * the steps of a run, and `step-evaluator.ts` follows them with the embedded evaluator. For TLC, `follow-module.ts` writes those of many runs
 * into a module that extends the spec. `follow-all.ts` starts TLC, and `explain.ts` has it name the reason for a rejection.
 */
import type { LoggedStep } from '../../../src/core/mapping.js';
import type { Verdict } from '../../../src/core/run.js';

/** What a run shows of one instance, as little data that is quick to send to another thread. */
export interface StepList {
  readonly instance: string;
  /** One line for each step: the JSON of its alternatives, see `lineOf`. */
  readonly lines: string;
  /** What `key0`, `key1` and so on stand for in them, see `ValueSteps.key`. */
  readonly keys?: readonly string[];
}

/** The instances of one spec in one run. */
export interface SpecSteps {
  readonly module: string;
  readonly instances: readonly StepList[];
  /** See `ValueSteps.name`. */
  readonly names: readonly string[];
  /** The steps that name an action, and all steps. */
  readonly actions: number;
  readonly steps: number;
  /** Instances whose judging has ended early, by reason. */
  readonly left?: Readonly<Record<string, number>> | undefined;
  /** They are those of a small model, see `path-recorder.ts`. */
  readonly isPath?: true;
}

/** Why the spec does not allow a step. */
export interface Reason {
  /** Completes "the step is not allowed, because ...". */
  readonly why: string;
  /** The same in the words of the spec's comments. */
  readonly sentence?: string | undefined;
  /** A candidate state before the step, as TLC prints it. */
  readonly state?: string;
  /** The invariant or property, if one is violated. */
  readonly violated?: string;
  /** `Next` does not offer the arguments, so the conjuncts of the action were not evaluated. */
  readonly isNotOffered?: true;
}

export type Outcome =
  | { readonly kind: 'accepted' }
  /** `at` counts the steps before the rejected one. It is -1 if there is no first state. */
  | { readonly kind: 'rejected'; readonly at: number; readonly reason?: Reason }
  | { readonly kind: 'undecided'; readonly why: string };

/** Hidden steps in a row. Most instances need few, and each further one may multiply the states. */
export const HIDDEN_BOUNDS = [2, 8, 64] as const;

/** States of one instance, if its steps leave choices. */
export const STATES_MAX = 100_000;

/** Whether a rejected step can change this verdict. */
export const awaitsSteps = (verdict: Verdict): boolean => !['violation', 'spec-divergence', 'nondeterminism'].includes(verdict);

/** In place of an action, it says that the spec stays in its state. No definition can have this name. */
export const NO_STEP = 'UNCHANGED';

/** JSON has neither sets nor maps. */
function plain(_key: string, value: unknown): unknown {
  if (value instanceof Set) return { $set: [...value] };
  return value instanceof Map ? { $fn: [...value] } : value;
}

export const lineOf = (steps: readonly LoggedStep[]): string =>
  JSON.stringify(
    steps.map(({ action, args, state }) => ({ action, args, state })),
    plain,
  );

export const stepsOf = (line: string): readonly LoggedStep[] => JSON.parse(line) as readonly LoggedStep[];

/** `Grant("ann")`, or `Earn with {"cash":1}`. */
export const stepText = (steps: readonly LoggedStep[]): string =>
  steps
    .map(({ action = 'a step', args = [], state }) => {
      const call = args.length === 0 ? action : `${action}(${args.map(valueText).join(', ')})`;
      return state === undefined ? call : `${call} with ${valueText(state)}`;
    })
    .join(' or ');

const STEP_LENGTH_MAX = 300;

export const stepAt = (lines: string, at: number) => stepsOf(lines.split('\n')[Math.max(at, 0)] ?? '[]');
export const stepTextAt = (lines: string, at: number): string => stepText(stepAt(lines, at)).slice(0, STEP_LENGTH_MAX);

export const valueText = (value: unknown): string =>
  JSON.stringify(value, (key, part: unknown) => {
    const json = plain(key, part);
    return typeof json === 'object' && json !== null && '$set' in json ? json.$set : json;
  });
