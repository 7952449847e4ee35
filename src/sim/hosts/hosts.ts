/** Machines that the programs of a scenario start, stop, crash and partition during a run. */
import { Attached } from '../../core/attached.js';
import { allowsEffect, type EffectLimits } from '../../core/effect-limits.js';
import type { Micros, NodeId, Random } from '../../core/ports.js';
import { UsageError } from '../../core/usage-error.js';
import type { Hardware } from './hardware.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Machine, Release } from './machine.js';
import type { Network } from '../network/network.js';
import type { Process } from '../kernel/process.js';
import type { Overrun } from '../injection/shared-world.js';
import { resume } from '../injection/world.js';
import type { HostGroup, LinkChange, RestartPolicy, HostOptions, StartOptions, HostHandle, HostStart, Hosts } from '../../core/hosts.js';
import type { Deployer } from './deployer.js';

export interface HostControlOptions {
  readonly kernel: Kernel;
  readonly network: Network;
  /** Machines that faults may act on. New hosts join them. */
  readonly servers: Machine[];
  readonly random: Random;
  readonly machine: (node: NodeId, program: Release['program'], random: Random, on: Machine | undefined) => Machine;
  readonly isKnown: (node: NodeId) => boolean;
  readonly effectLimits: EffectLimits | undefined;
  readonly deployer: Deployer;
}

/** Takes a host away until its `restart`. Unlike `stop`, it is no act of the test itself, so it keeps to the effects that the case allows. */
export interface AbsenceControl {
  readonly mayShutDown: boolean;
  /** Whether a rollout is restarting it. */
  isUpgrading(): boolean;
  /** Calls off the first start of the host. Returns false if its program has begun. */
  holdBack(): boolean;
  /** Resolves when the process has ended, or has not in time and may not be killed. */
  shutDown(killAfterMs: number): Promise<void>;
}

/** Gives a host other programs. */
export interface VersionControl {
  /** Call it at once after the start of the host. */
  addPrevious(program: HostStart<unknown>): void;
  /** Shuts the host down if it runs. Resolves when it is starting with this program. */
  restartWith(name: string, program: HostStart<unknown>): Promise<void>;
}

/** Time between the end of a process and its next start. */
const RESTART_MICROS_MIN: Micros = 50_000;
const RESTART_MICROS_MAX: Micros = 3_000_000;
/** Between the first instructions of two hosts that are started together. */
const BOOT_GAP_MICROS: Micros = 10;
/** The last lines of a program's output say why it has ended. */
const LOG_LINES_SHOWN = 5;

/** Throws UsageError. */
function stopBoundOf(killAfterMs: number | undefined): Micros | undefined {
  if (killAfterMs === undefined) return undefined;
  if (Number.isFinite(killAfterMs) && killAfterMs > 0) return Math.ceil(killAfterMs * 1_000);
  throw new UsageError(`stop: 'killAfterMs' must be a number above 0, not ${killAfterMs}`);
}
const NAME = /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?$/i;

export class HostControl implements Hosts {
  readonly #options: HostControlOptions;
  readonly #policies = new Map<NodeId, RestartPolicy>();
  readonly #started = new Map<NodeId, Machine>();
  readonly #outside = new Set<NodeId>();
  readonly #managed = new Set<NodeId>();
  /** The machines that several hosts share, by the name of the first host. */
  readonly shared = new Map<NodeId, Hardware>();
  readonly #down = new Map<NodeId, (() => void)[]>();
  /** Calls of `listening` that wait. Each returns whether it has ended. */
  readonly #waiting = new Map<NodeId, (() => boolean)[]>();
  readonly #ended = new Set<NodeId>();
  /** Hosts that the scenario has stopped or crashed, or that have ended. Healing does not restart them. */
  readonly #leftDown = new Set<NodeId>();
  /** Hosts with `restart: 'always'` whose last process has ended by itself. */
  readonly #repeating = new Set<NodeId>();
  /** When the program of the host that was started last begins. */
  #begins: Micros = 0;
  /** Hosts that the scenario has paused. */
  readonly #paused = new Set<Machine>();
  #interventions = 0;
  /** Undefined while the scenario keeps a host down or paused, or a link disturbed. Each time between such periods has its own number. */
  calmPeriod: number | undefined = 0;
  /** Whether the scenario has ever stopped, paused or restarted a host, or changed a link. */
  hasIntervened = false;

  constructor(options: HostControlOptions) {
    this.#options = options;
  }

  start<T>(name: NodeId, program: HostStart<T>, options: StartOptions = {}): HostHandle<T> {
    const { kernel, servers, machine: make, random } = this.#options;
    this.#checkName(name);
    if (typeof program !== 'function') throw new UsageError(`host '${name}' needs a function as its program, not ${typeof program}`);
    const caller = kernel.current;
    let finish: (value: T) => void = () => undefined;
    const finished = new Promise<T>((resolve) => {
      finish = resolve;
    });
    const finishing =
      (start: HostStart<unknown>): Release['program'] =>
      async (platform, _variant, process) => {
        const value = (await start(platform, process)) as T;
        // Runs in an event of the caller, because the code that awaits the value belongs to the caller.
        kernel.after(0, caller, 'finished', () => finish(value));
      };
    const machine = make(name, finishing(program), random, this.#sharedBy(name, options));
    this.supervise(name, options.restart ?? 'never');
    if (options.outside === true) this.#outside.add(name);
    else if (options.isManaged === true) this.#managed.add(name);
    else servers.push(machine);
    this.#started.set(name, machine);
    if (options.machine !== undefined) {
      this.shared.set(machine.hardware.name, machine.hardware);
      this.#options.network.links.copy(options.machine, name);
    }
    // In the order of their starts: a client finds the servers that were started before it.
    const now = kernel.now();
    this.#begins = now + machine.boot('start', this.#begins + BOOT_GAP_MICROS - now);
    const handle = this.#handle(machine, finished);
    versionControls.set(handle, {
      addPrevious: (previous) => this.#options.deployer.add(machine, finishing(previous)),
      restartWith: (version, next) => this.#restartWith(machine, { name: version, program: finishing(next) }),
    });
    return handle;
  }

  #checkName(name: NodeId): void {
    if (typeof name !== 'string' || !NAME.test(name)) {
      throw new UsageError(`a host cannot be called '${name}': use ASCII letters, digits, '-' and '.', as in a DNS name`);
    }
    if (this.#options.isKnown(name)) throw new UsageError(`there is a host '${name}' already; give each host a name of its own`);
  }

  /** See `Servers.get`. The program of a server has no result. */
  handleOfServer(name: NodeId): HostHandle<void> {
    const machine = this.#server(name);
    machine.isOperated = true;
    return this.#handle(machine, new Promise(() => {}));
  }

  /** See `Servers.add`. */
  addServer(name: NodeId, make: () => Machine): HostHandle<void> {
    this.#checkName(name);
    make().boot('start');
    return this.handleOfServer(name);
  }

  /** See `Servers.retire`. */
  retire(name: NodeId): void {
    const { servers } = this.#options;
    const machine = this.#server(name);
    if (machine.process !== undefined) throw new UsageError(`server '${name}' still runs; stop or crash it before you retire it`);
    machine.isHalted = true;
    machine.isRetired = true;
    this.#leftDown.add(name);
    servers.splice(servers.indexOf(machine), 1);
  }

  #server(name: NodeId): Machine {
    const { servers } = this.#options;
    const machine = servers.find(({ node }) => node === name);
    if (machine !== undefined) return machine;
    throw new UsageError(`there is no server '${name}'; choose from ${servers.map(({ node }) => node).join(', ')}`);
  }

  #restartWith(machine: Machine, release: Release): Promise<void> {
    const { kernel, deployer } = this.#options;
    const caller = kernel.current;
    deployer.install(machine, release);
    if (machine.process?.paused === true) resume(kernel, machine);
    // A process that has not begun yet takes the new program as it is.
    const mustStop = machine.process?.booted === true;
    if (mustStop) {
      machine.stop(undefined, 'kill');
      this.calmPeriod = undefined;
    }
    this.#restart(machine);
    return new Promise((resolve) => {
      if (mustStop) this.#whenDown(machine, () => kernel.after(0, caller, 'stopped', resolve));
      else resolve();
    });
  }

  #restart(machine: Machine): void {
    if (machine.isRetired) return;
    machine.isHalted = false;
    this.#leftDown.delete(machine.node);
    this.#ended.delete(machine.node);
    machine.restart();
    this.#intervened();
  }

  #whenDown({ node }: Machine, then: () => void): void {
    this.#down.set(node, [...(this.#down.get(node) ?? []), then]);
  }

  /** The host whose machine a new one shares. */
  #sharedBy(name: NodeId, { machine, outside = false }: HostOptions): Machine | undefined {
    if (machine === undefined) return undefined;
    const other = this.#started.get(machine);
    if (other === undefined) {
      throw new UsageError(`host '${name}': machine must name a host that was started before, not ${JSON.stringify(machine)}`);
    }
    if (outside === this.#outside.has(machine)) return other;
    throw new UsageError(`hosts '${name}' and '${machine}' share a machine, so set 'outside' for both or for neither`);
  }

  partition(a: HostGroup, b: HostGroup): void {
    this.changeLinks(a, b, { isCut: true });
    this.changeLinks(b, a, { isCut: true });
  }

  heal(): void {
    this.#options.network.links.changeAll({ isCut: false });
    this.#intervened();
  }

  changeLinks(from: HostGroup, to: HostGroup, change: LinkChange): void {
    const unknown = [from, to].flat().find((name) => !this.#options.isKnown(name));
    if (unknown !== undefined) throw new UsageError(`there is no host '${unknown}' to cut off or to change a link of; start it first`);
    // Links are between machines.
    const hostsWith = (node: NodeId): NodeId[] => this.#started.get(node)?.hardware.hosts.map((host) => host.node) ?? [node];
    for (const one of [from].flat()) {
      for (const other of [to].flat()) {
        if (one !== other && hostsWith(one).includes(other)) {
          throw new UsageError(`hosts '${one}' and '${other}' share a machine, so there is no link between them to cut or to change`);
        }
        for (const a of hostsWith(one)) for (const b of hostsWith(other)) this.#options.network.links.change(a, b, change);
      }
    }
    this.#intervened();
  }

  #intervened(): void {
    const isOut = (machine: Machine): boolean => machine.isHalted || (this.#paused.has(machine) && machine.process?.paused === true);
    const isDisturbed = this.#options.network.links.isDisturbed || [...this.#started.values()].some(isOut);
    this.hasIntervened = true;
    this.calmPeriod = isDisturbed ? undefined : (this.calmPeriod ?? ++this.#interventions);
  }

  buggify(point: string): boolean {
    return this.#options.kernel.current?.running?.platform.buggify(point) ?? false;
  }

  /** Whether faults may change the responses of this host: `unmarked` if only faults that the user named may. */
  serviceKind(node: NodeId): 'outside' | 'unmarked' | undefined {
    if (this.#outside.size === 0) return 'unmarked';
    return this.#outside.has(node) ? 'outside' : undefined;
  }

  /** Whether it runs a service such as `aws()`, and is not marked as an outside service. */
  isManaged(node: NodeId): boolean {
    return this.#managed.has(node);
  }

  supervise(node: NodeId, policy: RestartPolicy): void {
    this.#policies.set(node, policy);
  }

  policyOf(node: NodeId): RestartPolicy {
    return this.#policies.get(node) ?? 'never';
  }

  /** Whether the scenario has started this host. */
  hasStarted(node: NodeId): boolean {
    return this.#started.has(node);
  }

  isSupervised(node: NodeId): boolean {
    return this.policyOf(node) !== 'never';
  }

  /** Whether its program is about to run for the first time, or again after a normal end. */
  isStarting({ node, process }: Machine): boolean {
    return process?.booted !== true && (process?.incarnation === 1 || this.#repeating.has(node));
  }

  /** Whether healing restarts this machine if it is down. */
  startsAgain({ node }: Machine): boolean {
    return !this.#leftDown.has(node);
  }

  /** Called when a program threw. Returns false if that fails the run. */
  failed(process: Process, machine: Machine): boolean {
    const policy = this.#policies.get(process.node) ?? 'never';
    if (policy === 'never' || process.failsRun) return false;
    machine.end(process.main(), 'crash');
    this.#startLater(machine);
    return true;
  }

  /** Called when a program has ended itself. Returns false if it starts again. */
  exited(process: Process, machine: Machine, code: number): boolean {
    const restarts = code !== 0 && !process.stopping && (this.#policies.get(process.node) ?? 'never') !== 'never';
    machine.end(process, restarts ? 'crash' : 'exit', code);
    if (restarts) this.#startLater(machine);
    // A fault that stops a host also starts it again.
    return !restarts && (!process.stopping || this.#leftDown.has(process.node));
  }

  alwaysRestarts(node: NodeId): boolean {
    return this.#policies.get(node) === 'always';
  }

  /** Called when a process has ended for any reason. */
  ended(process: Process, machine: Machine, how: 'exit' | 'kill' | 'crash'): void {
    this.#repeating.delete(process.node);
    if (how === 'exit' && !process.stopping) {
      if (this.alwaysRestarts(process.node)) {
        this.#repeating.add(process.node);
        this.#startLater(machine);
      } else if (this.#started.has(process.node)) {
        this.#leftDown.add(process.node);
        this.#ended.add(process.node);
        this.changed(process.node);
      }
    }
    for (const resolve of this.#down.get(process.node) ?? []) resolve();
    this.#down.delete(process.node);
  }

  /** Called when a host has begun to listen, or has ended. */
  changed(node: NodeId): void {
    const waiting = this.#waiting.get(node);
    if (waiting !== undefined)
      this.#waiting.set(
        node,
        waiting.filter((hasEnded) => !hasEnded()),
      );
  }

  #listening(machine: Machine, port: number | undefined): Promise<void> {
    const { kernel } = this.#options;
    const { node } = machine;
    if (port !== undefined && !Number.isInteger(port)) {
      throw new UsageError(`listening of host '${node}' takes the number of a port, not ${JSON.stringify(port)}`);
    }
    const caller = kernel.current;
    return new Promise((resolve, reject) => {
      const look = (): boolean => {
        const listens = machine.isListening(port);
        if (!listens && !this.#ended.has(node)) return false;
        if (!listens) watchedEnds.set(machine, true);
        const output = machine.logs.slice(-LOG_LINES_SHOWN).map((line) => `\n  ${line}`);
        const message = `host '${node}' has ended, and does not listen${port === undefined ? '' : ` on port ${port}`}${output.join('')}`;
        kernel.after(0, caller, 'listening', () => (listens ? resolve() : reject(new Error(message))));
        return true;
      };
      if (!look()) this.#waiting.set(node, [...(this.#waiting.get(node) ?? []), look]);
    });
  }

  #startLater(machine: Machine): void {
    const { kernel } = this.#options;
    const micros = kernel.random(`supervisor/${machine.node}/${machine.incarnations}`).between(RESTART_MICROS_MIN, RESTART_MICROS_MAX);
    kernel.after(micros, undefined, 'supervisor', () => void machine.restart());
  }

  #handle<T>(machine: Machine, finished: Promise<T>): HostHandle<T> {
    const { kernel, effectLimits } = this.#options;
    const halt = (isAbsent = false): void => {
      machine.isHalted = true;
      machine.isAbsent = isAbsent;
      this.#leftDown.add(machine.node);
      this.#intervened();
    };
    const stop = (boundMicros: Micros | undefined, overrun?: Overrun): Promise<void> => {
      const caller = kernel.current;
      if (machine.process === undefined) return Promise.resolve();
      const ended = new Promise<void>((resolve) => {
        this.#whenDown(machine, () => kernel.after(0, caller, 'stopped', resolve));
        if (overrun === 'wait') kernel.after(boundMicros ?? 0, caller, 'not stopped', resolve);
      });
      machine.stop(boundMicros, overrun);
      return ended;
    };
    const handle: Omit<HostHandle<T>, 'isUp'> = {
      name: machine.node,
      finished,
      logs: machine.logs,
      listening: (port) => this.#listening(machine, port),
      stop: (options?: { readonly killAfterMs?: number }) => {
        const boundMicros = stopBoundOf(options?.killAfterMs);
        halt();
        return stop(boundMicros);
      },
      crash: () => {
        halt();
        if (machine.process !== undefined) kernel.kill(machine.process, 'crashed by the scenario');
      },
      restart: () => this.#restart(machine),
      pause: () => {
        const { process } = machine;
        if (process === undefined || process.paused) return;
        kernel.emit(process, { type: 'pause' });
        kernel.pause(process);
        this.#paused.add(machine);
        this.#intervened();
      },
      resume: () => {
        if (machine.process?.paused === true) resume(kernel, machine);
        this.#paused.delete(machine);
        this.#intervened();
      },
    };
    machines.set(handle, machine);
    absenceControls.set(handle, {
      mayShutDown: allowsEffect(effectLimits, 'shutdown', [machine.node]),
      isUpgrading: () => machine.awaitsRelease,
      holdBack() {
        if (!machine.holdBack()) return false;
        halt(true);
        return true;
      },
      shutDown(killAfterMs) {
        const sharers = machine.hardware.hosts.map(({ node }) => node);
        const kill = allowsEffect(effectLimits, 'unsynced-loss', sharers) ? 'crash' : 'kill';
        halt(true);
        return stop(stopBoundOf(killAfterMs), allowsEffect(effectLimits, 'kill', [machine.node]) ? kill : 'wait');
      },
    });
    const readLogs = (): readonly string[] => {
      kernel.calls?.readsOutput?.(machine.node);
      return machine.logs;
    };
    // Only a recorded run notes whose output a check reads.
    if (kernel.calls !== undefined) Object.defineProperty(handle, 'logs', { get: readLogs });
    return Object.defineProperty(handle, 'isUp', { get: isUp, enumerable: true, configurable: true }) as HostHandle<T>;
  }
}

const machines = new Attached<object, Machine>();
const watchedEnds = new Attached<Machine, true>();
const absenceControls = new Attached<object, AbsenceControl>();
const versionControls = new Attached<object, VersionControl>();

export function versionControlOf(handle: HostHandle<unknown>): VersionControl {
  const control = versionControls.get(handle);
  if (control === undefined) throw new RangeError(`'${handle.name}' is no host of a simulation`);
  return control;
}

export function absenceControlOf(handle: HostHandle<unknown>): AbsenceControl {
  const control = absenceControls.get(handle);
  if (control === undefined) throw new RangeError(`'${handle.name}' is no host of a simulation`);
  return control;
}

/** Notes that the scenario has asked how the program of this host ends. */
export function watchEnd(handle: object): void {
  const machine = machines.get(handle);
  if (machine !== undefined) watchedEnds.set(machine, true);
}

/** Whether the scenario has read `finished`, or has seen by `isUp` or `listening` that the program has ended. */
export const isEndWatched = (machine: Machine): boolean => watchedEnds.get(machine) === true;

/** When the program of its latest incarnation began. */
export const startedMicrosOf = (handle: HostHandle<unknown>): Micros => machines.get(handle)?.startedMicros ?? 0;

/** One getter for all handles. V8 would keep a getter for each, and with it the whole run, until a full collection. */
function isUp(this: object): boolean {
  const machine = machines.get(this);
  if (machine?.process === undefined) watchEnd(this);
  return machine?.isUp === true;
}
