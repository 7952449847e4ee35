/**
 * A machine. Its clocks and disk outlive the processes that run on it one after another. It creates the platform of each incarnation and
 * ends it.
 */
import { buggifyPort } from '../core/former-fields.js';
import type { Lifecycle, Micros, NodeId, Platform, Random, ProgramEvent, Timer } from '../core/ports.js';
import type { SimCluster } from './database/cluster.js';
import type { Environment, Provide, RunningProcess } from '../core/environment.js';
import type { Ambient } from './guard.js';
import type { HostNames } from './host-names.js';
import { NodeClock } from './clock.js';
import { SimDisk } from './disk.js';
import type { Kernel } from './kernel.js';
import type { Network } from './network.js';
import type { Process } from './process.js';
import { SimSandboxes } from './sandboxes.js';
import type { Seams, ServiceVerdict } from '../core/seams.js';
import type { SimServices } from './services.js';
import type { SimTcp } from './tcp/tcp.js';
import { UsageError } from '../core/usage-error.js';
import { comparableOutput, type OutputHash } from '../core/printed-output.js';
import type { ProcessTimer } from '../core/ambient.js';
import { outcomeOf } from './service-verdicts.js';

/** Time from power-on or exec to the first instruction of the program. */
const BOOT_MICROS_MIN: Micros = 1_000;
const BOOT_MICROS_MAX: Micros = 50_000;
/** A process that was asked to stop is killed after this time, as service managers do. */
const STOP_BOUND_MICROS: Micros = 60_000_000;
/** At the beginning of a run, machines have different uptimes up to this one. */
const UPTIME_MICROS_MAX: Micros = 30 * 86_400 * 1_000_000;

export interface MachineOptions {
  readonly node: NodeId;
  readonly kernel: Kernel;
  readonly network: Network;
  readonly cluster: SimCluster;
  readonly services: SimServices;
  readonly tcp: SimTcp;
  readonly names: HostNames;
  /** What programs find besides their platform. */
  readonly environment: Environment | undefined;
  readonly random: Random;
  /** The program of each incarnation. `variant` names the settings that a fault has selected. */
  readonly program: (platform: Platform, variant: string | undefined, process: RunningProcess) => Promise<void>;
  /** For a buggify point, how rarely it returns true: once in so many calls. Undefined if it never does now. */
  buggifyOneIn(point: string): number | undefined;
  /** What happens to the output of the program: `kept` makes events of it. */
  readonly logs: 'kept' | 'printed' | 'kept and printed';
  readonly output: OutputHash;
  /** See `HostControl.serviceKind`. */
  serviceKind(): 'outside' | 'unmarked' | undefined;
  isClient(node: NodeId): boolean;
  count(name: string, amount: number): void;
  readonly caveat: RunningProcess['caveat'];
  readonly reads: RunningProcess['reads'];
  crashed(process: Process, error: unknown): void;
  /** A program has ended itself. Returns false if it starts again. */
  exited(process: Process, code: number): boolean;
  /** Called when a process has ended, before the machine may start another. */
  ended(process: Process, how: 'exit' | 'kill' | 'crash'): void;
}

const NOTHING = (): void => {};
let keptResolve = NOTHING;
/** One executor for all sleeps, so that none allocates a closure. */
const keepResolve = (resolve: () => void): void => void (keptResolve = resolve);

export class Machine {
  readonly node: NodeId;
  readonly clock: NodeClock;
  readonly disk: SimDisk;
  readonly sandboxes: SimSandboxes;
  /** What its programs have printed, one entry for each call of `console`. */
  readonly logs: string[] = [];
  /** The running process; undefined while the machine is down. */
  process: Process | undefined;
  /** Settings of the next and of the running incarnation, by their name in the scenario. Undefined means the drawn ones. */
  variant: string | undefined;
  runningVariant: string | undefined;
  /** False from a power loss until a program runs again. Such a machine answers nothing. */
  hasPower = true;
  /** Set for the next kill, which then takes only the process. */
  keepsUnsynced = false;

  readonly #options: MachineOptions;
  readonly #buggify = new Map<string, Random>();
  #incarnations = 0;
  #restartWhenDown = false;

  constructor(options: MachineOptions) {
    this.#options = options;
    this.node = options.node;
    this.clock = new NodeClock(options.random.fork('uptime').int(UPTIME_MICROS_MAX));
    this.disk = new SimDisk(options.kernel, options.node);
    this.sandboxes = new SimSandboxes(options.kernel, options.node);
  }

  /** Number of processes that have run on it. */
  get incarnations(): number {
    return this.#incarnations;
  }

  /** Whether a program runs on it now. False while it is down, booting or paused. */
  get isUp(): boolean {
    return this.process?.booted === true && !this.process.paused;
  }

  /** Starts the next incarnation, at the earliest after `microsMin`. The machine must be down. Returns after how long its program runs. */
  boot(reason: 'start' | 'restart', microsMin: Micros = 0): Micros {
    const { kernel, program, crashed, random } = this.#options;
    const incarnation = ++this.#incarnations;
    const process = kernel.newProcess(this.node, incarnation, this.clock);
    this.process = process;
    this.runningVariant = this.variant;
    const bootMicros = Math.max(microsMin, random.fork(`boot/${incarnation}`).between(BOOT_MICROS_MIN, BOOT_MICROS_MAX));
    kernel.after(bootMicros, process, 'boot', () => {
      process.booted = true;
      this.hasPower = true;
      kernel.emit(process, this.#options.serviceKind() === 'outside' ? { type: 'boot', reason, outside: true } : { type: 'boot', reason });
      const platform = this.#platform(process);
      program(platform, this.runningVariant, this.#running(process, platform)).then(
        () => this.end(process, 'exit'),
        (error: unknown) => crashed(process, error),
      );
    });
    return bootMicros;
  }

  /** Boots the next incarnation, after the current one if that is stopping. Returns false if a process runs and was not asked to stop. */
  restart(): boolean {
    if (this.process === undefined) this.boot('restart');
    else if (this.process.stopping) this.#restartWhenDown = true;
    else return false;
    return true;
  }

  /** Asks the process to stop. Returns false if it is down or was asked before. */
  stop(): boolean {
    const process = this.process;
    if (process === undefined || process.stopping) return false;
    const { kernel, crashed } = this.#options;
    process.stopping = true;
    kernel.after(0, process, 'stop', () => {
      kernel.emit(process, { type: 'stop' });
      // The program may not have set a handler yet. Then the default action of SIGTERM ends the process.
      const stopped = process.stopHandler?.() ?? Promise.resolve();
      stopped.then(
        () => this.end(process, 'exit'),
        (error: unknown) => crashed(process, error),
      );
    });
    kernel.after(STOP_BOUND_MICROS, undefined, 'stop bound', () => kernel.kill(process, 'did not stop within its bound'));
    return true;
  }

  /** Called by the kernel when a process has died. */
  died(process: Process, how: 'process' | 'machine'): void {
    if (this.process !== process) return;
    this.process = undefined;
    this.#options.tcp.ended(process);
    this.disk.crash(this.keepsUnsynced ? 'process' : how);
    this.keepsUnsynced = false;
    if (how === 'machine') this.#options.ended(process, 'kill');
    if (!this.#restartWhenDown) return;
    this.#restartWhenDown = false;
    this.boot('restart');
  }

  /** Time and randomness of the running process, for code that does not use its platform. */
  ambient(process: Process): Ambient {
    const { kernel, random, logs, output, environment } = this.#options;
    let provide: Provide | undefined;
    process.ambient ??= {
      node: this.node,
      wallMicros: () => this.clock.wallMicros(kernel.now()),
      monotonicMicros: () => this.clock.monotonicMicros(kernel.now()),
      after: (micros, callback) =>
        process.idle === undefined ? handleOf(this.#after(process, micros, callback)) : this.#afterHeld(process, micros, callback),
      random: random.fork(`ambient/${process.incarnation}`),
      inRealTime: (work) => kernel.inRealTime(process, work),
      unwatched: (work) => kernel.unwatched(work),
      ...(environment === undefined
        ? {}
        : {
            provide: (api, call) => {
              if (process.running === undefined) throw new Error(`${process.node} used ${api} before it was booted`);
              provide ??= environment.attach(process.running);
              return provide(api, call);
            },
          }),
      print: (text) => {
        output.add(this.node, text);
        if (logs === 'printed') return true;
        this.logs.push(text);
        // The number of frames in a stack depends on how the simulator was called, so a line that is only a frame is no event.
        if (text === '' || comparableOutput(text) !== '') kernel.trace(process, { type: 'log' }, text);
        return logs === 'kept and printed';
      },
    };
    return process.ambient;
  }

  /** Ends a process whose program has returned or thrown. `code` is its exit code if it has one. */
  end(process: Process, how: 'exit' | 'crash', code?: number): void {
    if (!process.alive) return;
    if (code !== undefined) this.#options.kernel.emit(process, { type: 'exit', code });
    else if (how === 'exit') this.#options.kernel.emit(process, { type: 'exit' });
    process.alive = false;
    this.died(process, 'process');
    this.#options.ended(process, how);
  }

  #sleep(process: Process, micros: Micros): Promise<void> {
    const slept = new Promise<void>(keepResolve);
    const resolve = keptResolve;
    keptResolve = NOTHING;
    try {
      this.#after(process, micros, resolve);
      return slept;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #after(process: Process, asked: Micros, callback: () => void): Timer {
    if (!(asked >= 0) || asked === Number.POSITIVE_INFINITY) throw noDuration(asked);
    const micros = Math.ceil(asked);
    const { kernel } = this.#options;
    const deadline = this.clock.runningMicros(kernel.now()) + micros;
    const wait = this.clock.trueMicrosFor(micros);
    const verdict = kernel.judge.active('timer') ? kernel.judge.ask({ seam: 'timer', node: this.node, micros }) : undefined;
    kernel.steps?.expiresAfter(micros);
    return kernel.timer(changedWait(wait, verdict), process, callback, verdict?.kind === 'early' ? undefined : deadline, micros);
  }

  /** A timer that keeps the process running while it waits. */
  #afterHeld(process: Process, micros: Micros, callback: () => void): ProcessTimer {
    let release: (() => void) | undefined = this.#hold(process);
    const letGo = (): void => {
      release?.();
      release = undefined;
    };
    const timer = this.#after(process, micros, () => {
      try {
        callback();
      } finally {
        letGo();
      }
    });
    return {
      cancel: () => {
        timer.cancel();
        letGo();
      },
      keepsRunning: (isHeld) => {
        if (isHeld) release ??= this.#hold(process);
        else letGo();
      },
    };
  }

  #hold(process: Process): () => void {
    process.holds++;
    let isHeld = true;
    return () => {
      if (!isHeld) return;
      isHeld = false;
      process.holds--;
    };
  }

  #running(process: Process, platform: Platform): RunningProcess {
    const { kernel, tcp, names, exited } = this.#options;
    process.running = {
      node: this.node,
      incarnation: process.incarnation,
      platform,
      ambient: this.ambient(process),
      tcp: tcp.attach(process),
      names,
      hold: () => this.#hold(process),
      present: (make) => kernel.presences.add(process, make),
      isIdle: () => kernel.isIdle(process),
      onIdle: (callback) => {
        process.idle = callback;
      },
      turnsRealLoop: (watch, endRun) => {
        process.native = watch;
        kernel.presences.atEnd(endRun);
      },
      onUncaught: (handler) => {
        process.uncaught = handler;
      },
      caveat: this.#options.caveat,
      reads: this.#options.reads,
      step: (verb, text) => {
        kernel.steps?.before(process, 'statement', verb, text);
        return process.alive;
      },
      expiresAfter: (micros) => kernel.steps?.expiresAfter(micros),
      exit: (code) => exited(process, code),
      judgeRequest: (from, operation) => this.#judgeRequest(process, from, operation),
      sentBy: () => kernel.cause,
      failRunOnError: () => {
        process.failsRun = true;
      },
      judgeSql: (operation) => (kernel.judge.active('sql') ? kernel.judge.ask({ seam: 'sql', node: this.node, operation }) : undefined),
      lookupFails: (to) =>
        kernel.judge.active('connection') &&
        kernel.judge.ask({ seam: 'connection', operation: 'lookup', from: this.node, to }) !== undefined,
    };
    return process.running;
  }

  #judgeRequest(process: Process, from: NodeId, operation: string): ServiceVerdict | undefined {
    const { kernel } = this.#options;
    const kind = kernel.judge.active('service') && from !== this.node ? this.#options.serviceKind() : undefined;
    if (kind === undefined) return undefined;
    const verdict = kernel.judge.ask({
      seam: 'service',
      node: from,
      service: this.node,
      operation,
      isUnmarked: kind === 'unmarked',
      isFromClient: this.#options.isClient(from),
    });
    if (verdict !== undefined) kernel.emit(process, { type: 'service', service: this.node, operation, outcome: outcomeOf(verdict) });
    return verdict;
  }

  #platform(process: Process): Platform {
    const { kernel, network, cluster, services, random, count } = this.#options;
    const lifecycle: Lifecycle = {
      onStop: (handler) => {
        process.stopHandler = handler;
      },
    };
    return {
      node: this.node,
      clock: {
        wallMicros: () => this.clock.wallMicros(kernel.now()),
        monotonicMicros: () => this.clock.monotonicMicros(kernel.now()),
        sleep: (micros) => this.#sleep(process, micros),
        after: (micros, callback) => handleOf(this.#after(process, micros, callback)),
      },
      random: random.fork(`program/${process.incarnation}`),
      transport: network.attach(process),
      disk: this.disk.attach(process),
      database: cluster.connect(process),
      services: services.connect(process),
      sandboxes: this.sandboxes.attach(process),
      tracer: {
        emit: (event: ProgramEvent, error?: string) =>
          kernel.trace(process, event, undefined, typeof error === 'string' ? () => ({ error }) : undefined),
        count: (name, amount = 1) => {
          if (process.alive) count(name, amount);
        },
      },
      ...buggifyPort((point) => this.#buggifies(process, point)),
      lifecycle,
    };
  }

  /** Decides whether a buggify point returns true this time. */
  #buggifies(process: Process, point: string): boolean {
    const { kernel, random, count, buggifyOneIn } = this.#options;
    const oneIn = buggifyOneIn(point);
    if (oneIn === undefined || !process.alive) return false;
    let own = this.#buggify.get(point);
    if (own === undefined) {
      own = random.fork(`choice/${point}`);
      this.#buggify.set(point, own);
    }
    if (!own.chance(1, oneIn)) return false;
    count(`choice.${point}`, 1);
    kernel.emit(process, { type: 'choice', site: point });
    return true;
  }
}

const noDuration = (asked: unknown): UsageError => new UsageError(`a timer takes microseconds from 0, not ${String(asked)}`);

function changedWait(wait: Micros, verdict: Seams['timer'][1] | undefined): Micros {
  if (verdict?.kind === 'late') return wait + verdict.micros;
  // Time must advance even for an early timer. Otherwise a program that waits for the remaining time could do so forever at one instant.
  return verdict?.kind === 'early' ? Math.max(Math.min(wait, 1), wait - verdict.micros) : wait;
}

/** Shows a program nothing of the kernel, and `cancel` works without its object. */
const handleOf = (timer: Timer): Timer => ({ cancel: () => timer.cancel() });
