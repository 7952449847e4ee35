/** The contract of a simulation: what a user's function is handed. */
import type { HostEffects } from '../core/effect-limits.js';
import type { AnyArbitrary } from './values.js';
import type { HistoryModelName } from '../checkers/histories/history-models.js';
import type { ConsistencyModel } from '../checkers/transactions/transaction.js';
import type { LoggedSpec, SpecOptions } from '../core/mapping.js';
import type { DescribeMessage } from '../core/observed.js';
import type { Invariant } from '../core/invariant.js';
import type { Micros, Platform, Random } from '../core/ports.js';
import type { ProgramOptions } from '../core/environment.js';
import type { HostGroup, HostHandle, HostOptions, RestartPolicy } from '../core/hosts.js';
import type { RolloutKind } from '../core/rollout.js';
import type { FaultName, FaultPattern } from '../core/fault-ids.js';
import type { GeneratedCalls } from './calls/calls.js';

/** A function that runs on a host of its own. It runs again when the host restarts. A host that handles requests stays up after it returns. */
export type HostProgram<T> = (host: HostContext) => Promise<T> | T;

/** The program of a server such as `postgres()`, whose host has further methods. */
export interface ServerProgram<Methods extends object> {
  (): Promise<void>;
  /** Called by `sim.host`, which adds the result to the handle. */
  methodsOf(handle: HostHandle<unknown>): Methods;
  /** Such as `PostgreSQL`. By this name, `races` knows how to read its state. */
  readonly product?: string;
  /** The policy of its host when the option `restart` is left out. */
  readonly restart?: RestartPolicy;
  /** A provider runs it. Faults never crash its host, and it has faults of its own instead of those of outside services. */
  readonly isManaged?: boolean;
  /** The variables by which programs find it. Every entry module gets them, unless its option `env` has others. */
  envOf?(host: string): Readonly<Record<string, string>>;
}

/** Thrown when the state that a check reads is not available at this moment. `always` skips the moment, and `eventually` tries again. */
export class NotReadyError extends Error {
  override readonly name = 'NotReadyError';
}

export type JsonValue = string | number | boolean | null | readonly JsonValue[] | { readonly [key: string]: JsonValue };

/** The argument of a host function: the platform, and requests between hosts. */
export interface HostContext extends Platform {
  readonly name: string;
  /**
   * Handles requests of other hosts. The response is what the handler returns or throws. Like a server that listens, it keeps the host up.
   * Under network faults a request may arrive twice.
   */
  handle(handler: (request: JsonValue, from: string) => Promise<JsonValue> | JsonValue): void;
  /** Resolves to the response. Rejects with `RequestError` if the request is refused, fails, or times out (10 s by default). */
  request(to: string, request: JsonValue, options?: { readonly timeoutMs?: number }): Promise<JsonValue>;
  /** Resolves when a host handles requests. Rejects after `timeoutMs`, 30 s by default. */
  waitFor(host: string, options?: { readonly timeoutMs?: number }): Promise<void>;
  sleep(ms: number): Promise<void>;
}

/** Another version of a host, as far as it differs from what `sim.host` got. `env`, `files`, `modules` and `ports` are merged by their keys. */
export interface HostVersion extends ProgramOptions {
  /** An entry module, which may lie in another checkout, or a function. */
  readonly program?: string | HostProgram<unknown>;
}

/** The option of a host that is upgraded. */
export interface UpgradeOptions {
  /** The version that is deployed today. Most seeds start the host with it, and choose one of the `rollouts`. */
  readonly previous?: string | HostProgram<unknown> | HostVersion;
}

/** A host of a simulation, which can change its version. */
export interface SimHost<T> extends Omit<HostHandle<T>, 'restart'> {
  /**
   * Starts another program with the same name, address and disk, after a graceful shutdown if the host runs. Resolves when the old process
   * has ended. Later restarts keep the new program. Throws UsageError for a file that does not exist.
   */
  // The result is always a promise. As a conditional type, it lets a `HostHandle` stand for a `SimHost`.
  restart<Version extends string | HostProgram<unknown> | HostVersion>(
    version: Version,
    options?: ProgramOptions,
  ): Version extends undefined ? void : Promise<void>;
  /** Starts the program again. Does nothing while it runs. */
  restart(): void;
}

type OptionsFor<Program> = Program extends string
  ? HostOptions & ProgramOptions & UpgradeOptions
  : Program extends ServerProgram<object>
    ? HostOptions
    : HostOptions & UpgradeOptions;

// The compiler tries the overload of an earlier declaration last, and explains a mistake only by it. `Parameters` still takes the last one below.
export interface Sim {
  /** Starts a program that may be of any of these kinds. */
  host<Program extends string | HostProgram<unknown>>(name: string, program: Program, options?: OptionsFor<Program>): HostHandle<unknown>;
}

export interface Sim {
  /** Starts a server such as `postgres()` on a machine of its own. */
  host<Methods extends object>(name: string, server: ServerProgram<Methods>, options?: HostOptions): HostHandle<void> & Methods;
  /** Starts a program on a machine of its own, with its own clock, disk and address. A request finds the hosts that were started before. */
  host<T>(name: string, program: HostProgram<T>, options?: HostOptions & UpgradeOptions): SimHost<T>;
  /**
   * Starts an entry module as `node file` would. The path is relative to the file that calls this. `finished` resolves to the exit code. Each
   * process has modules of its own, so a restarted one starts fresh.
   */
  host(name: string, entryModule: string, options?: HostOptions & ProgramOptions & UpgradeOptions): SimHost<number>;
  /**
   * Begins the rollout of this seed, and resolves when its last hosts are up. In a simulation that never calls it, the seed chooses the
   * moment. Resolves at once in a seed without a rollout.
   */
  rollOut(): Promise<void>;
  /** Drops all messages between two hosts, or two groups of hosts. */
  partition(a: HostGroup, b: HostGroup, options?: LinkOptions): void;
  /** Undoes every `partition`. */
  heal(): void;
  /** Undoes the partition between these hosts only. */
  heal(a: HostGroup, b: HostGroup, options?: LinkOptions): void;
  /** Holds back messages between these hosts, including those in flight. None is lost. */
  hold(a: HostGroup, b: HostGroup, options?: LinkOptions): void;
  /** Delivers the held messages in their order, and lets new ones pass. */
  release(a: HostGroup, b: HostGroup, options?: LinkOptions): void;
  /** Sets the latency or loss between these hosts from now on. */
  link(a: HostGroup, b: HostGroup, settings: LinkSettings): void;
  /**
   * Whether to take a rare but legal path now, such as a retry or a tiny batch. Each name is active in about a quarter of the seeds, and returns
   * true now and then in these. Always false with `faults: 'none'`. A program that is started as a module calls `process.buggify?.(name)`.
   */
  buggify(name: string): boolean;

  /** Waits in simulated time. Tasks that wake together continue a few microtasks or turns of the event loop apart, as the seed decides. */
  sleep(ms: number): Promise<void>;
  /** Simulated milliseconds since the simulation began. */
  now(): number;
  /** Randomness of the workload. In most seeds numbers repeat often, so that random delays coincide. */
  readonly random: Random;
  /** Lets the seed write the test: it generates calls on the methods that you list. Inside the function of a host, that host makes the calls. */
  calls(): GeneratedCalls;
  /** One value of a fast-check arbitrary, which shrinks together with the faults. For a sequence of calls, use `calls`. */
  draw<T>(arbitrary: AnyArbitrary<T>): T;

  /** Fails the simulation unless the condition holds. */
  assert(condition: unknown, message: string): void;
  /** Calls the synchronous `check` after every step. It fails by returning false or a string, or by throwing. */
  always(name: string, check: () => boolean | string | void): void;
  /**
   * Polls `check` until it returns true or resolves to true. Instead of false, it may give a string that says what is missing. Fails the
   * simulation after `withinMs` without faults. It polls every `intervalMs`, by default 10. It may consist of assertions.
   */
  eventually(
    name: string,
    check: () => boolean | string | void | Promise<boolean | string | void>,
    options: { readonly withinMs: number; readonly intervalMs?: number },
  ): Promise<void>;
  /**
   * Records operations, and fails the simulation at its end unless they are linearizable, or keep a weaker guarantee such as
   * `total-queue`. The models are those of 'kelpie-dst
   * check-history'. With `list-append` and `rw-register`, values may be transactions, such as `[['append', 'x', 1], ['r', 'y', null]]`;
   * these are checked for the anomalies that `consistency` forbids.
   */
  history(model: HistoryModelName, options?: HistoryOptions): OperationHistory;
  /** A coverage goal: a storm reports it if it was called, but never with a true condition. */
  sometimes(name: string, condition?: boolean): void;
}

export interface LinkOptions {
  /** Applies only to messages from the first hosts to the second. Both directions by default. */
  readonly oneWay?: boolean;
}

export interface LinkSettings extends LinkOptions {
  /** How long every message takes. */
  readonly latencyMs?: number;
  /** Percentage of messages lost. Connections retransmit theirs. */
  readonly lossPercent?: number;
}

export interface HistoryOptions {
  /** For transactions; `strict-serializable` when left out. */
  readonly consistency?: ConsistencyModel;
}

export interface OperationHistory {
  /**
   * Runs an operation of a client and records it. `f` and `value` are its name and input in the model, as in `operation('ann', 'write', 3,
   * ...)`; what `work` resolves to is the result. When `work` rejects with `OperationFailed`, the operation must have had no effect.
   * After any other error its outcome is unknown: it may have taken effect, or do so later.
   */
  operation<T extends JsonValue | void>(client: string, f: string, value: JsonValue, work: () => Promise<T>): Promise<T>;
}

export interface SimulationOptions {
  /** Which faults to inject: `none` (default), `calm`, `swarm`, or the ids of faults ('kelpie-dst list faults'). */
  readonly faults?: 'none' | 'calm' | 'swarm' | readonly FaultName[];
  /** Faults that the system does not claim to survive, by id or as a family such as `clock/*`. Seeds get them only if `faults` or a flag names them. */
  readonly withoutFaults?: readonly FaultPattern[];
  /**
   * The only effects that faults may have, such as `['delay', 'partition']`, or such lists by host. A host without a list gets all.
   * With it, `faults` is `swarm` by default.
   */
  readonly onlyEffects?: HostEffects;
  /**
   * Effects that the system does not claim to survive, such as `['unsynced-loss']`, or by host, as in `{ cache: ['kill', 'shutdown'] }`.
   * Faults keep their other effects where they can. With it, `faults` is `swarm` by default.
   */
  readonly withoutEffects?: HostEffects;
  /** The rollouts that the system must survive, for hosts with the option `previous`. All by default. */
  readonly rollouts?: readonly RolloutKind[];
  /** Simulated time that the function may take after the last fault; 60,000 ms when left out. */
  readonly timeoutMs?: number;
  /** How long every message takes; by default random for each pair of hosts. */
  readonly latencyMs?: number;
  /** Percentage of messages lost; 0 by default. */
  readonly lossPercent?: number;
  /** A TCP connection fails with ETIMEDOUT when it could send nothing for this long. As on Linux when left out: 15 minutes, or 127 s to connect. */
  readonly tcpTimeoutMs?: number;
  /** Hosts that faults may bring down at the same time; 1 when left out. */
  readonly crashesMax?: number;
  /** Decodes a binary protocol of your own for reports. It is called after a recorded run, for each message in the order of sending. */
  readonly describeMessage?: DescribeMessage;
  /** Invariants that read the events of every run: groups of 'kelpie-dst/invariants', or your own. */
  readonly invariants?: readonly (Invariant | readonly Invariant[])[];
  /** TLA+ specs that must allow every step of a run. Their paths are relative to the file that names them. */
  readonly specs?: readonly (SpecOptions | LoggedSpec)[];
  /** A host that dies of an uncaught error fails the run, even if it would restart. False allows that. */
  readonly failsOnCrash?: boolean;
  /**
   * The errors that generated calls, request handlers and the operations of a workload may throw without any fault: those for which the function
   * returns true, or with `true` all but programming errors. A failed assertion or a `ReferenceError` that reaches the simulator always fails the run.
   */
  readonly mayThrow?: boolean | ((error: Error) => boolean);
  /** A storm is undecided if no run of the simulation has passed, even if all failures are accepted. False turns that off. */
  readonly needsPassingRun?: boolean;
  /** In most seeds, each read of a clock takes a few microseconds, so two reads in one callback differ. False turns that off. */
  readonly timeInCallbacks?: boolean;
}

/** The body of a simulation. */
export type SimulationProgram = (sim: Sim) => Promise<void> | void;

/**
 * A failed request to another host.
 * @example
 * const mayHaveRun = error instanceof RequestError && error.code === 'timeout';
 */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  constructor(
    /**
     * `refused`: nobody handles requests there. `timeout`: no response came; the request may have been carried out. `failed`: its handler
     * threw.
     */
    readonly code: 'refused' | 'timeout' | 'failed',
    message: string,
  ) {
    super(message);
  }
}

/**
 * Thrown by an operation of a history or a workload that has certainly had no effect, and never will. A timeout is no such case.
 * @example
 * const response = await fetch('http://bank/transfers', { method: 'POST' });
 * if (response.status === 409) throw new OperationFailed('the transaction was aborted');
 */
export class OperationFailed extends Error {
  override readonly name = 'OperationFailed';
}

/** A program may have its own copy of this package, so `instanceof` cannot tell. The name cannot either, since any library may use it. */
const NO_EFFECT = Symbol.for('kelpie-dst.OperationFailed');
Object.defineProperty(OperationFailed.prototype, NO_EFFECT, { value: true });

export const isOperationFailed = (error: unknown): boolean => NO_EFFECT in Object(error);

/** Without faults a late message takes up to about a second, and a request may cause others: it must not time out. */
export const REQUEST_TIMEOUT_MS = 10_000;
export const micros = (ms: number): Micros => Math.round(ms * 1_000);
