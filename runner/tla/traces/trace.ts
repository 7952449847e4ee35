/**
 * Contract of this folder: a saved run is checked against its specs as a whole. The run is recorded as one trace for each instance of a
 * spec (an actor, a log), and each trace becomes part of a TLA+ module that a model checker can check.
 */
import type { Mapping, Observation } from '../../../src/core/mapping.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { EngineName } from '../model-checkers/model-checker.js';
import type { Spec } from '../model-checkers/spec-catalogue.js';
import type { TlaState } from '../../../src/core/tla.js';

/** An observation, and the event that it was made of. */
export interface Seen {
  readonly observation: Observation;
  readonly event: TraceEvent;
}

/** What a run shows of one instance. */
export interface RecordedInstance {
  readonly module: string;
  readonly name: string;
  readonly seen: readonly Seen[];
  /** Why recording ended early: the model is too small for what came next. */
  readonly left: string | undefined;
}

export interface ModuleInstances {
  readonly spec: Spec;
  readonly mapping: Mapping;
  readonly instances: readonly RecordedInstance[];
}

/** One trace module, checked by one engine. */
export interface TraceRow {
  readonly module: string;
  readonly engine: EngineName;
  readonly instances: number;
  readonly observations: number;
  /**
   * `violated`: the spec allows the steps, but only through a state that violates an invariant. `undecided`: the state graph rejects the trace,
   * and the engine reached a bound while it searched for an execution.
   */
  readonly verdict: 'matched' | 'violated' | 'rejected' | 'undecided';
  /** Present with the verdict `violated`: the first instance that has such a state. */
  readonly violation?: { readonly invariant: string; readonly instance: string; readonly observation: string; readonly event: number };
  readonly distinctStates: number;
  readonly seconds: number;
}

/** An instance that does not follow its spec. */
export interface Rejection {
  readonly module: string;
  readonly instance: string;
  readonly observations: number;
  readonly stop: Stop;
}

/** The first observation that the spec does not allow. */
export interface Stop {
  /** Observations that matched before it. */
  readonly matched: number;
  readonly seen: Seen;
  /** Some of the candidate states before it, and how many there were. */
  readonly states: readonly TlaState[];
  readonly stateCount: number;
  /** Observable steps that were allowed. */
  readonly allowed: readonly string[];
}

export interface TraceVerdict {
  readonly rows: readonly TraceRow[];
  readonly rejections: readonly Rejection[];
  /** Where an engine and the state graph give different answers; empty when they agree. */
  readonly disagreements: readonly string[];
}
