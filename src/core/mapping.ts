/**
 * A mapping translates the events of a run into steps of a TLA+ module. Code and spec meet only here.
 *
 * A run contains several instances of a protocol, such as one per actor. Each is followed from an initial state, through the module's graph
 * of reachable states or with real values. Hidden actions have no event and may happen before any observation. So an instance has a set of candidate
 * states, and diverges when no candidate is left.
 */
import type { ProgramEvent } from './ports.js';
import type { Model } from './tla.js';
import type { TraceEvent } from './trace.js';
import type { Witness } from './witness.js';

/** An action with its arguments, as in `Next` of the module: `{ action: 'ClaimRead', args: ['n1'] }`. */
export interface Step {
  readonly action: string;
  readonly args?: readonly (string | number | boolean)[];
}

/**
 * A step with values. Whatever it leaves out may be anything that the spec allows. An object matches a record or function that has these
 * fields, an array a sequence or set of these items, and a string or `null` a model value. A `Map` or `{}` matches
 * only a function without further keys.
 */
export interface LoggedStep {
  /** Without it, the spec takes any one step, or none. */
  readonly action?: string;
  /** The first arguments, or all. */
  readonly args?: readonly unknown[];
  /** Parts of variables after the step: `{ rmState: { r1: 'aborted' } }`. */
  readonly state?: Readonly<Record<string, unknown>>;
}

/** The variables of the module in one state, as plain JSON. `runner/tla/model-checkers/tla-value.ts` defines the encoding. */
export type SpecState = Readonly<Record<string, unknown>>;

/** What one event shows about one instance: after any hidden steps either one of `steps` happened, or none did and `still` holds. */
export interface Observation {
  /** Describes the observation in messages. Observations of a module with equal keys must have equal steps. */
  readonly key: string;
  /** Exactly one of them happened. Empty if the observation only checks the state. */
  readonly steps: readonly LoggedStep[];
  /** States in which no step needs to have happened. It needs a spec with a state graph. */
  readonly still?: (state: SpecState) => boolean;
}

/** Receives the observations of a mapping. */
export interface Instances {
  /** Adds an observation to an instance. The first one starts the instance. */
  see(instance: string, observation: Observation): void;
  /** Stops judging an instance that the model cannot represent, such as a fourth node where it has three. The report counts the reasons. */
  leave(instance: string, why: string): void;
}

/** Receives the steps of a `ValueMapping`. */
export interface ValueSteps extends Pick<Instances, 'leave'> {
  /** Exactly one of these steps has happened. Each has all its arguments, which are exact: a set is `{ $set: [...] }`. */
  take(instance: string, ...steps: readonly LoggedStep[]): void;
  /** The short name that a key has in this instance. It saves TLC time, and messages have the key again. */
  key(instance: string, key: string): string;
  /** Adds a name to the set `TraceNames`, by which the configuration can replace a constant. */
  name(name: string): void;
}

/**
 * Translates events into steps with their real values, for TLC and the configuration `Module_Runs.cfg`. It compares no values, hides no
 * action, and passes on events that it does not expect.
 */
export interface ValueMapping<Type extends string = string> {
  readonly eventTypes: readonly Type[];
  /** Adds to events what the simulated store or disk has done. */
  readonly witness: Witness;
  /** The field of `details` that it writes. */
  readonly testimony: string;
  start(steps: ValueSteps): { observe(event: TraceEvent): void };
}

/** `Type` are the types of events that it can ask for. */
export interface Mapping<Type extends string = string> {
  /** Name of the module: `KelpieLease`. */
  readonly module: string;
  /** The module with its configuration. Absent for a spec in `specs/`, which is found by its name. */
  readonly model?: Model;
  /** The invariants in the configuration of `model`, which has none itself: a violation would leave its graph incomplete. */
  readonly invariants?: readonly string[];
  /** The user's modules and configuration, unchanged. The evaluator and TLC follow runs through them. */
  readonly written?: Model;
  /** It is that of a `LoggedSpec`. */
  readonly readsLog?: boolean;
  /** With `--tlc`, it replaces this mapping for TLC. */
  readonly withValues?: ValueMapping<Type>;
  /** Reports name the specs with a rank first, the lowest at the top. */
  readonly rank?: number;
  /** Fails a run in which it observes no step. */
  readonly mustObserve?: boolean;
  /** Actions without an event. All other actions must be observed whenever they happen. */
  readonly hidden: readonly string[];
  /** The types of events that the mapping receives. All if absent. */
  readonly eventTypes?: readonly Type[];
  /** Starts the mapping of one run. It keeps what the run has shown so far, such as which node has which place in the model. */
  start(instances: Instances): { observe(event: TraceEvent): void };
}

/** Translates the events of a run into steps of a module. `Body` is the type of the events that it reads. */
export interface SpecMapping<Body extends ProgramEvent = ProgramEvent> {
  /** Actions without an event. They may happen between two events. All other actions must be observed whenever they happen. */
  readonly hidden?: readonly string[];
  /** The event types that the mapping receives. By default all except packets. */
  readonly eventTypes?: readonly Body['type'][];
  /** Starts the mapping of one run. */
  start(instances: Instances): { observe(event: TraceEvent<Body>): void };
}

/** A TLA+ spec of a user, and how the events of a run are its steps. */
export interface SpecOptions<Body extends ProgramEvent = ProgramEvent> {
  /** Path of the module: `./Lock.tla`. */
  readonly module: string;
  /** Path of its configuration; by default the `.cfg` file with the name of the module. */
  readonly config?: string;
  readonly mapping: SpecMapping<Body>;
  /** Lets a run pass in which the mapping observes no step, for scenarios in which faults can prevent all of them. */
  readonly allowEmptyRuns?: boolean;
}

/**
 * A spec that needs no mapping, because the program prints its steps as lines of JSON, or emits them as events. Each has the fields of a
 * `LoggedStep`, and may name its `instance` and its `spec`.
 */
export interface LoggedSpec extends Omit<SpecOptions, 'mapping'> {
  readonly mapping?: undefined;
  /** Actions that the program does not log. They may happen between two steps. */
  readonly hidden?: readonly string[];
}
