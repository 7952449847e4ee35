/**
 * The contract of the catalogue: an invariant starts a checker that reads the trace event by event, so a stored run can be judged again.
 */
import type { Micros, NodeId, ProgramEvent } from './ports.js';
import type { Caveat, Violation } from './run.js';
import type { TraceEvent, WorldEvent } from './trace.js';
import type { Witness } from './witness.js';

/** What a checker reports. The run adds which invariant it was. */
export interface ViolationDetails
  extends Pick<Violation, 'expected' | 'seen' | 'seenInIds' | 'atMicros' | 'nodes' | 'event' | 'witnesses' | 'history'>,
    Pick<Violation, 'finding' | 'step'> {
  /** Names what is violated where one invariant stands for many checks, as those that a simulation states itself. */
  readonly invariant?: string;
  readonly statement?: string;
}

/** Judges one run. `Body` is the union of the events that it reads. */
export interface Checker<Body extends ProgramEvent = ProgramEvent | WorldEvent> {
  /** Reads the events of `eventTypes` in order, except packets. Returns the violation that an event shows. */
  observe(event: TraceEvent<Body>): ViolationDetails | undefined;
  /**
   * Whether an event gives the invariant something to check, as a restart does for durability. Called before `observe`, until it returns true.
   * Reports count the invariant as holding only in runs with such an event. By default, every event that it reads is one.
   */
  isExercisedBy?(event: TraceEvent<Body>): boolean;
  /**
   * How many times the checker has compared what happened with what must hold. Without `isExercisedBy`, reports count the invariant as holding
   * only in runs that end with a count above 0.
   */
  comparisons?: number;
  /** For an invariant with `rows`: the ids of those that have had something to check. By default, all have if the invariant has. */
  readonly exercisedRows?: ReadonlySet<string>;
  /** Called at the end, unless an invariant was violated before. May report a late violation, or `unknown`. */
  finish?(): ViolationDetails | 'unknown' | undefined;
  /** Called after `finish`, if the invariant holds: what it could not check in this run. */
  readonly caveats?: () => readonly Caveat[];
  /** For a checker that can read events and still judge nothing: why it has not, or undefined if it has. Called like `caveats`. */
  readonly whyIdle?: () => string | undefined;
}

/** Limits and time-outs of the program under test, by name. */
export type Knobs = Readonly<Record<string, number>>;

export interface Invariant<Body extends ProgramEvent = ProgramEvent | WorldEvent> {
  readonly id: string;
  /** What must hold, in words that a user of the system understands. */
  readonly statement: string;
  /** `always`: judged on every event. `eventually`: judged at the end, only of a complete run within the fault budget. */
  readonly kind: 'always' | 'eventually';
  /** `Module!Operator` of the spec that states the same. */
  readonly spec?: string;
  /** A run that this invariant cannot judge gets the verdict `unknown` with this reason. Without it, such a run passes. */
  readonly whenUnknown?: string;
  /** The event types that the checker reads. By default all except packets. */
  readonly eventTypes?: readonly Body['type'][];
  /** Correct runs may have no event of `eventTypes`. Without this, a storm or test is undecided if none occurs in 20 runs or more. */
  readonly allowsNoEvents?: boolean;
  /** Adds what the simulated database has really stored to the `details` of its commits, in every run. */
  readonly witness?: Witness;
  /** For an invariant that is a table of rules. */
  readonly rows?: InvariantRows;
  /**
   * The arguments are for invariants that bound how long something may take.
   * @param knobs the values drawn for this run.
   * @param messageMicros the longest time of a message without faults. Undefined on a network that has no such bound.
   * @param withinBudget false with the profile `beyond-budget`, where a lack of progress is no violation.
   */
  start(knobs?: Knobs, messageMicros?: Micros, withinBudget?: boolean): Checker<Body>;
}

/** See `Checker.comparisons`. */
export interface Count {
  comparisons: number;
}

export type CountingChecker<Body extends ProgramEvent = ProgramEvent | WorldEvent> = Checker<Body> & Count;

/** Lets a checker that is an object literal write `this.comparisons++`. */
export interface CountingInvariant<Body extends ProgramEvent> extends Invariant<Body> {
  start(knobs?: Knobs, messageMicros?: Micros): CountingChecker<Body>;
}

/** Rows of an invariant that report their violations under ids of their own. */
export interface InvariantRows {
  /** What they state, by those ids. */
  readonly statements: Readonly<Record<string, string>>;
  /** The invariant with only some rows. The id of the invariant stands for those that have none. */
  only(keeps: (id: string) => boolean): Invariant;
}

/** The ids that a violation of this invariant may report. */
export const idsOf = ({ id, rows }: Pick<Invariant, 'id' | 'rows'>): readonly string[] => [id, ...Object.keys(rows?.statements ?? {})];

/** The invariants and rows with some ids. An invariant that loses nothing stays the same object. */
export const invariantsWith = (invariants: readonly Invariant[], keeps: (id: string) => boolean): readonly Invariant[] =>
  invariants.flatMap((invariant) => {
    const kept = idsOf(invariant).filter(keeps);
    if (kept.length === 0) return [];
    return kept.length === idsOf(invariant).length ? [invariant] : [{ ...invariant, ...invariant.rows?.only(keeps) }];
  });

/** Few are enough to understand a violation. */
const WITNESSES_MAX = 8;

function witnessed({ index: own }: TraceEvent, witnesses: Witnesses): Pick<ViolationDetails, 'witnesses'> {
  const known = [...new Set(witnesses)].filter((index): index is number => index !== undefined && index >= 0 && index !== own);
  return known.length === 0 ? {} : { witnesses: known.sort((a, b) => a - b).slice(-WITNESSES_MAX) };
}

/** Indices of events; -1 for one that is not known. */
type Witnesses = readonly (number | undefined)[];

/**
 * A violation at this event. `nodes` are the nodes concerned, by default the node of the event. `witnesses` are the events that contradict
 * this one.
 */
export const violationAt = (
  event: TraceEvent,
  expected: string,
  seen: string,
  nodes?: readonly NodeId[],
  witnesses: Witnesses = [],
): ViolationDetails => ({
  ...witnessed(event, witnesses),
  expected,
  seen,
  atMicros: event.at,
  nodes: nodes ?? (event.node === '' ? [] : [event.node]),
  event: event.index,
});
