/** A scenario as users see it. It says which system runs, what its clients do, and which invariants must hold. */
import type { Calendar } from './calendar.js';
import type { HostEffects } from './effect-limits.js';
import type { Invariant } from './invariant.js';
import type { Micros, NodeId, Platform, ProgramEvent, Random } from './ports.js';
import type { Caveat, NetworkShape, Operation, Profile, Workload } from './run.js';
import type { Budget, Capability } from './seams.js';
import type { TraceEvent, WorldEvent } from './trace.js';
import type { GuardMode } from './ambient.js';
import type { HostHandle, Hosts, RestartPolicy } from './hosts.js';
import type { DescribeMessage } from './observed.js';
import type { Peer } from './peer.js';
import type { EventDescriptions } from './event-descriptions.js';
import type { LoggedSpec, SpecOptions } from './mapping.js';
import type { Rollout, RolloutKind } from './rollout.js';
import type { FaultName, FaultPattern } from './fault-ids.js';

/** Follows the trace and says what has not converged yet, in one sentence each. */
export interface Convergence {
  observe(event: TraceEvent): void;
  /** Empty when everything has converged. */
  pending(): readonly string[];
  /** The node that holds a role now, for faults that target roles. */
  role?(name: string): NodeId | undefined;
}

/** Lets a scenario act as the operator of the servers that run `serve`. */
export interface Servers {
  /** Throws UsageError if there is no such server. */
  get(name: NodeId): HostHandle<void>;
  /** Starts one more on a new machine. Faults aim at it in the rounds whose budget names it. */
  add(name: NodeId): HostHandle<void>;
  /** Takes a server that is down out of the run. Nothing starts it again, and it uses none of the fault budget. */
  retire(name: NodeId): void;
}

export interface KnobRange {
  readonly min: number;
  readonly max: number;
  readonly normal: number;
  /** Seeds always use `normal`. A case file may still set another value in the range. */
  readonly isFixed?: boolean;
  /** A size that runs never reach unless it is low. Half of the seeds with a quick network take `min` for half of these knobs. */
  readonly isCapacity?: boolean;
}

/** Whether an event reaches the goal. Called for events of `eventTypes` (all by default), except packets. */
export type GoalPredicate<Body extends ProgramEvent = ProgramEvent | WorldEvent> = ((event: TraceEvent<Body>) => boolean) & {
  readonly eventTypes?: readonly Body['type'][];
};

/**
 * Something that should happen in some runs (a "sometimes" property). `watch` starts again for each run, for goals that take several events.
 */
export type CoverageGoal = GoalPredicate | { readonly watch: () => GoalPredicate };

/** A workload small enough for `explore` to try every schedule of its beginning. */
export interface SmallCase {
  readonly workload: Workload;
  readonly chaosMicros: Micros;
  /** How long nodes need to start, from the beginning of the chaos phase. Schedules are varied after that. */
  readonly readyMicros: Micros;
  /** Seeds the random streams of the programs. */
  readonly seed: number;
}

/** For operations with a structure of their own, such as programs. Shrinking knows only the numbers of other operations. */
export interface OperationKind {
  /** What is wrong with an operation of a saved case. */
  check(operation: Operation): string | undefined;
  /** Simpler operations, the simplest first. */
  shrink(operation: Operation): Iterable<Operation>;
  /** The operation as lines of code, which the report of a shrunk case prints. */
  code(operation: Operation): readonly string[];
}

/** What storms should try of a system. Their reports name the rest. */
export interface Means {
  /** Each should be a knob that some run draws with another value than the normal one. */
  readonly settings: readonly string[];
  /** The types of events that show each subsystem at work. Every family of faults should be active at one of them. */
  readonly subsystems: Readonly<Record<string, readonly string[]>>;
  /** Each is used by a run that counts `api.NAME`. */
  readonly api: readonly string[];
}

/** What each program of a scenario is started with. */
export interface Stage<Parts> {
  readonly workload: Workload;
  /** Drawn limits and timeouts by name. */
  readonly knobs: Readonly<Record<string, number>>;
  /** The parts of the program under test. A known bug replaces some of them. */
  readonly parts: Parts;
  /** Starts, stops, crashes and cuts off machines by hand. */
  readonly hosts: Hosts;
  /** Absent in a `simulation()`, which starts its hosts itself. */
  readonly servers?: Servers;
  /** The current round, from 1, and whether it is the last. A case without `rounds` has one. */
  round(): { readonly number: number; readonly isLast: boolean };
  /**
   * For trouble that the scenario makes itself. Faults end on time, but healing begins only when the returned function has been called.
   * Returns undefined outside the chaos phase.
   */
  delayHealing(): (() => void) | undefined;
  /** Lets days pass. */
  readonly calendar: Calendar;
  /** False with the profile `beyond-budget`. The system may then stop making progress, so a scenario must not fail the run for that. */
  readonly withinBudget: boolean;
  /** True for a server that a rollout runs with its previous version. */
  readonly isPrevious?: boolean;
  /** Only in a case with a rollout. */
  readonly rollout?: {
    /** Begins it if need be, and resolves at its end. */
    complete(): Promise<void>;
    /** Whether every host has the current version for the rest of the run. */
    isUpgraded(): boolean;
  };
  /** When the faults healed, in simulated time; undefined before. 0 if there are none, or only dormant ones. A fault at a step may still follow. */
  quietSinceMicros(): Micros | undefined;
  /** Adds a caveat to the result of the run, once for each id. */
  caveat(caveat: Caveat): void;
}

/** The part of a scenario that runs a case. */
export interface RunnableScenario<Parts = unknown> {
  readonly id: string;
  readonly invariants: readonly Invariant[];
  /** Coverage goals by name. A storm lists those that no run reached. */
  readonly sometimes?: Readonly<Record<string, CoverageGoal>>;
  /** The correct parts of the program under test. */
  readonly parts: Parts;
  /** How long after healing everything must have converged. */
  readonly convergenceMicros: Micros;
  /**
   * Timers, randomness and I/O that bypass the platform: refused (`strict`, the default), or time and randomness served by the simulation
   * (`adopt`).
   */
  readonly ambient?: GuardMode;
  /** What happens when the program of a server throws or returns. `never` when left out: an error fails the run. */
  readonly restart?: RestartPolicy;
  /** A host that dies of an uncaught error fails the run, even if it would restart. False allows that. */
  readonly failsOnCrash?: boolean;
  /** A storm is undecided if no run of the simulation has passed, even if all failures are accepted. False turns that off. */
  readonly needsPassingRun?: boolean;
  /** Describes its events for reports, in addition to what its project describes. */
  readonly events?: EventDescriptions;
  /** Decodes the messages of its programs' own protocol for reports. */
  readonly describeMessage?: DescribeMessage;
  /** Simulated peers behind `Services`, by name. */
  readonly peers?: Readonly<Record<string, Peer>>;
  /** Named settings with which faults may restart a server. They replace the drawn knobs. */
  readonly variants?: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** @param round for the faults of one round, whose servers may differ from those at the start. */
  budget(workload: Workload, chaosMicros: Micros, round?: number): Budget;
  /** The program of one server. Runs again after every restart of the node. */
  serve(platform: Platform, stage: Stage<Parts>): Promise<void>;
  /** Resolves when the system is ready for the chaos phase. Runs on a client's platform, without faults. */
  setUp?(platform: Platform, stage: Stage<Parts>): Promise<void>;
  /** The program of one client: performs its operations, none before its time. Clients are never killed. Each round starts them again. */
  client(platform: Platform, stage: Stage<Parts>, operations: readonly Operation[]): Promise<void>;
  /** Reads everything back after healing, on a client's platform, for the final checks. It ends each round. */
  verify?(platform: Platform, stage: Stage<Parts>): Promise<void>;
  convergence?(): Convergence;
}

/** A scenario with everything that `list`, `explore` and the drawing of cases need. */
export interface Scenario<Parts = unknown> extends RunnableScenario<Parts> {
  readonly summary: string;
  /** What faults can act on in this scenario. */
  readonly offers: readonly Capability[];
  /** Lengths of the chaos phase to draw from. The runner has its own when left out. */
  readonly chaosMicros?: readonly Micros[];
  /** Numbers of rounds to draw from. A round is a chaos phase with faults of its own, healing and `verify`. One when left out. */
  readonly rounds?: readonly number[];
  /** In most seeds, each read of a clock takes a few microseconds, so two reads in one callback differ. False turns that off. */
  readonly timeInCallbacks?: boolean;
  /** The faults that the scenario is about, by id. Every seed of the profile `swarm` has at least so many episodes of each, from 1 to 100. */
  readonly mainFaults?: Readonly<Record<string, number>>;
  /** Limits and timeouts of the program, drawn by the seed. */
  readonly knobs?: Readonly<Record<string, KnobRange>>;
  readonly means?: Means;
  /** Buggify points of the program under test, each with what happens there. */
  readonly buggify?: Readonly<Record<string, string>>;
  /**
   * Draws sizes and operations. Servers are `n1`..., clients are `c1`...
   * @param rounds given if there are several. The operations of the second then have times from `chaosMicros` on, and so on.
   */
  draw(random: Random, chaosMicros: Micros, rounds?: number): Workload;
  /** The kinds that `drawRollout` may choose. The options of a test can replace them. */
  readonly rollouts?: readonly RolloutKind[];
  /** The rollout of a seed, if it has one. `serve` finds its version in `stage.isPrevious`. */
  drawRollout?(random: Random, workload: Workload, chaosMicros: Micros): Rollout | undefined;
  /** The case that `explore` searches. */
  small?(): SmallCase;
  /** By the `kind` of an operation. */
  readonly operationKinds?: Readonly<Record<string, OperationKind>>;
  /** Which faults a seed draws unless a flag says so; `swarm` when left out. */
  readonly faults?: Profile | readonly FaultName[];
  /** Ids of faults, or families such as `clock/*`, that a seed gets only by name. */
  readonly withoutFaults?: readonly FaultPattern[];
  /** The only effects that faults may have, on all hosts or by host. */
  readonly onlyEffects?: HostEffects;
  /** Effects that faults must not have, on all hosts or by host. */
  readonly withoutEffects?: HostEffects;
  /** Settings of the network that no seed draws. */
  readonly network?: Partial<NetworkShape>;
  /** More specs, by their files. Paths are relative to the module that declares or exports the scenario. */
  readonly specs?: readonly (SpecOptions | LoggedSpec)[];
  /** Call it once before `draw`. A simulation finds its hosts then. */
  prepare?(): Promise<void>;
}

/** What a scenario must have for a case to be drawn for it. */
export type DrawableScenario = Pick<
  Scenario,
  | 'id'
  | 'offers'
  | 'knobs'
  | 'buggify'
  | 'draw'
  | 'drawRollout'
  | 'budget'
  | 'convergenceMicros'
  | 'chaosMicros'
  | 'rounds'
  | 'timeInCallbacks'
  | 'mainFaults'
  | 'faults'
  | 'withoutFaults'
  | 'onlyEffects'
  | 'withoutEffects'
  | 'network'
>;
