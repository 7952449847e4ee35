/** The counterexample of a spec, played step by step with the program that the spec describes. */
import type { ActionCall, TlaState } from './tla.js';
import type { Violation } from './run.js';
import type { TraceEvent } from './trace.js';
import type { Invariant } from './invariant.js';

/** A step of the counterexample after its initial state. */
export interface CounterexampleStep {
  readonly action: ActionCall;
  /** The state of the model after the step. */
  readonly state: TlaState;
}

export interface PlayedStep {
  /** The action of the model with its arguments. */
  readonly action: string;
  /** How the player made it happen. */
  readonly did: string;
  /** The events of the step, as indexes of the trace: the first one, and the one after the last. */
  readonly events: readonly [from: number, to: number];
  /** Those of them that help to understand the step, one line each. */
  readonly emitted: readonly string[];
}

export interface Played {
  /** The steps that happened. */
  readonly steps: readonly PlayedStep[];
  /** The step at which the runtime did something else; undefined when all steps happened. */
  readonly departure: { readonly action: string; readonly why: string } | undefined;
  /** The first violation of each invariant. */
  readonly violations: readonly Violation[];
  readonly trace: readonly TraceEvent[];
}

/** Plays the counterexamples of one module. */
export interface CounterexamplePlayer {
  readonly module: string;
  /** Actions that it can make happen. */
  readonly actions: readonly string[];
  /** Rejects when the run does not finish. */
  play(steps: readonly CounterexampleStep[], invariants: readonly Invariant[]): Promise<Played>;
}
