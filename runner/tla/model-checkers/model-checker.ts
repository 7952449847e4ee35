/**
 * Contract of this folder: a model checker takes a TLA+ module with a configuration, and gives a verdict. Both engines give equal
 * results, so that they can be compared. The embedded one also gives the complete state graph.
 */
import type { StateGraph } from './state-graph.js';
import type { TlaState, Model, ActionCall } from '../../../src/core/tla.js';

/** When a bound is reached, the check rejects with a `ModelCheckError` that names it. */
export interface Bounds {
  /** Distinct states that this process holds. TLC keeps its own, so there it bounds only a graph. */
  readonly states: number;
  /** Wall time. */
  readonly seconds: number;
  readonly megabytes: number;
}

export const DEFAULT_BOUNDS: Bounds = { states: 500_000, seconds: 120, megabytes: 2_048 };

export interface CheckOptions {
  readonly bounds?: Bounds;
  /** Ends the engine; the promise then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Leaves `trace` empty, which saves time. */
  readonly traceless?: boolean;
  /** The embedded engine calls it every few thousand states. */
  readonly onProgress?: (progress: SearchProgress) => void;
}

export interface SearchProgress {
  readonly states: number;
  /** The states whose steps are still to be found. */
  readonly waiting: number;
  readonly depth: number;
}

export interface TraceStep {
  /** The action that led to the state; null for the first state, and when the engine cannot name it. */
  readonly action: ActionCall | null;
  readonly state: TlaState;
}

export interface CheckResult {
  /** `liveness`: a temporal property does not hold. */
  readonly verdict: 'holds' | 'violated' | 'deadlock' | 'liveness';
  /** Set when the verdict is `violated`: an invariant, or a property that a first state or a step violates. For `liveness`, only the embedded engine knows it. */
  readonly invariant?: string;
  /** All reachable states if the verdict is `holds`, otherwise those found before the violation. */
  readonly distinctStates: number;
  /** Number of states on the longest shortest path; after a violation, number of states in the trace. */
  readonly depth: number;
  readonly seconds: number;
  /** A shortest path to the violation; empty if there is none. For `liveness`, the path to the states that repeat forever. */
  readonly trace: readonly TraceStep[];
  /** Set when the verdict is `liveness`: the index in `trace` of the state to which the last one returns, by which action. */
  readonly loop?: { readonly to: number; readonly action: ActionCall | null };
}

export type EngineName = 'embedded' | 'tlc';

export interface ModelChecker {
  readonly name: EngineName;
  /** Checks invariants, deadlock and temporal properties. Rejects with `ModelCheckError`. */
  check(model: Model, options?: CheckOptions): Promise<CheckResult>;
}

export interface GraphExplorer extends ModelChecker {
  /**
   * All reachable states and labelled steps. `Next` must be a list of actions, see `actionsOf`. Rejects with `ModelCheckError`, also
   * when an invariant is violated, because the graph is incomplete then.
   */
  graph(model: Model, options?: CheckOptions): Promise<StateGraph>;
}
