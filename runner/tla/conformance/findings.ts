/** What a conformance check finds. */
import type { SpecVariable } from '../../../reports/reporter.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { Bits } from './bits.js';

/** What some runs have visited of a module. */
export interface Coverage {
  /** States on any execution that is consistent with the events so far. */
  readonly states: Bits;
  /** Steps of the graph, in the same sense. */
  readonly steps: Bits;
  /** States that were the only candidate after some event. */
  readonly certain: Bits;
}

/** A step of one instance (an actor, a log) that its spec does not allow. */
export interface Divergence {
  readonly module: string;
  readonly instance: string;
  /** Key of the observation. */
  readonly observation: string;
  /** How many observations of the instance were allowed before it, and the key of the last one. */
  readonly steps: number;
  readonly after: string | undefined;
  /** The values of each variable in the candidate states before the step, and how many candidates there were. */
  readonly variables: readonly SpecVariable[];
  readonly states: number;
  /** Labels of the observable steps that were allowed. */
  readonly allowed: readonly string[];
  readonly event: TraceEvent;
}
