/**
 * Contract of this folder: what a run did and what was checked in it, as plain data. `run --json` prints these fields, so new ones may be
 * added, but none may change.
 */
import type { OperationOutcome } from '../../src/core/event-descriptions.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { Measurement } from '../../src/core/measurement.js';

/** `open`: the client has not learned a result by the end of the run. */
export type Outcome = OperationOutcome | 'open';

/** An event that changes which hosts work, or with which the system recovers. */
export interface Moment {
  readonly kind: 'phase' | 'death' | 'stop' | 'pause' | 'restart' | 'takeover' | 'recovery';
  readonly event: number;
  readonly atMicros: Micros;
  /** The phase that begins, for the kind `phase`. */
  readonly phase?: string;
  /** Empty for a phase. */
  readonly host: NodeId;
  /** What happened, after the name of the host. */
  readonly words: string;
}

/** The time in which a fault was active. */
export interface FaultEpisode {
  readonly id: string;
  readonly event: number;
  readonly fromMicros: Micros;
  readonly toMicros: Micros;
  /** Empty for a fault that names no host, such as an outage of the database. */
  readonly hosts: readonly NodeId[];
  /** Whether it did anything. A kill of a host that is down does not. */
  readonly fired: boolean;
}

export interface Operations {
  readonly total: number;
  readonly outcomes: Readonly<Partial<Record<Outcome, number>>>;
  readonly kinds: Readonly<Record<string, number>>;
}

export interface Happenings {
  /** In the order in which they started. */
  readonly hosts: readonly NodeId[];
  readonly operations: Operations;
  readonly faults: readonly FaultEpisode[];
  readonly moments: readonly Moment[];
  /** The latest measurement of each probe of `as-good-as-before`. Absent in a run without probes. */
  readonly measurements?: readonly Measurement[];
  /** Moments and episodes of a very eventful run that were not kept. */
  readonly omitted: number;
}

export interface CheckedInvariant {
  readonly id: string;
  /** Its name in its spec. */
  readonly operator?: string;
  /** `unexercised`: it had nothing to check. `unknown`: it could not be judged. */
  readonly result: 'holds' | 'violated' | 'unexercised' | 'unknown';
  /** For a check that a simulation states, how often it held. */
  readonly times?: number;
}

export interface CheckedSpec {
  readonly module: string;
  /** Steps of the run that were compared with it. */
  readonly steps: number;
  /** Set if those were steps of a small model, without real values: whether TLC can follow the run with them. */
  readonly realValues?: 'with-tlc' | 'never';
  /** Instances that were compared only up to a point, because the model is too small for them, or their data was damaged. */
  readonly instancesLeft: number;
  readonly invariants: readonly CheckedInvariant[];
  /** Invariants in the configuration of a user's spec, if a run may violate them and nothing has checked that. */
  readonly tlcInvariants?: readonly string[];
}

export interface Checks {
  /** In the order of their ranks. */
  readonly specs: readonly CheckedSpec[];
  /** Those that belong to none of the specs. */
  readonly invariants: readonly CheckedInvariant[];
}

export interface Overview extends Happenings {
  /** The summary of the scenario. */
  readonly system: string;
  readonly checks: Checks;
}
