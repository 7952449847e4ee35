/** Carries out the rollout of a case, as a careful operator would: it shuts hosts down gracefully, and only while the others are up. */
import { allowsEffect } from '../../core/effect-limits.js';
import type { Micros, NodeId } from '../../core/ports.js';
import { type RolloutStep, stepsOf, type Version } from '../../core/rollout.js';
import { withinRound } from '../../core/rounds.js';
import type { Asked, Case, Caveat, Run } from '../../core/run.js';
import { SECOND } from '../../core/time.js';
import type { RolloutAudit } from '../audit/rollout-audit.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Machine, Release } from './machine.js';

const NO_CHANGE: Caveat = {
  id: 'idle-rollout',
  text: "The rollout changes the version of no host, so the upgrade is not tested: 'mixed' leaves one host behind, and there is only one. Add a host, or another kind to 'rollouts'.",
};

export const idleRollout = (rollout: Case['rollout']): readonly Caveat[] => (rollout?.waves.length === 0 ? [NO_CHANGE] : []);

export interface DeployerOptions {
  readonly kernel: Kernel;
  readonly run: Pick<Case, 'rollout' | 'effectLimits' | 'rounds' | 'chaosMicros'>;
  /** Without `previous-version` or `current-version`, the same restarts keep the other one. Without `rollout`, there are none. */
  readonly disabled: readonly string[];
  /** Whether the hosts are programs of a simulation, which may well ignore SIGTERM. */
  readonly isOfUser: boolean;
  /** False for a client, and for a host that has ended or that the test keeps down. Those get their version at their next start. */
  readonly isInService: (machine: Machine) => boolean;
  /** See `Stage.quietSinceMicros`. */
  readonly faultsEndedMicros: () => Micros | undefined;
  /** Only for a simulation. */
  readonly audit: () => RolloutAudit | undefined;
  readonly failRun: (reason: string) => void;
}

const LOOK_MICROS: Micros = 10_000;
/** The time between SIGTERM and SIGKILL in Docker. */
const USER_STOP_MICROS: Micros = 10 * SECOND;
/** A host that is not up after this time without faults holds the rollout up no longer. */
const START_MICROS_MAX: Micros = 30 * SECOND;

const UNFINISHED: Caveat = {
  id: 'never-checked/rollout',
  text: "The simulation ended before its rollout did, so the result of that is not checked. Await 'sim.rollOut()' before the last checks.",
};

/** See `Run.versions`. */
export function versionsRunBy(machines: Iterable<Machine>): Run['versions'] {
  const changing = [...machines].filter(({ releases }) => releases.some(({ name }) => name !== undefined));
  if (changing.length === 0) return undefined;
  return Object.fromEntries(changing.map(({ node, releases }) => [node, releases.map(({ name = 'previous' }) => name)]));
}

export class Deployer {
  readonly #options: DeployerOptions;
  readonly #releases = new Map<Machine, Readonly<Record<Version, Release>>>();
  readonly #upgradedWaves = new Set<number>();
  /** Hosts that listened on a port before their restart. They are up when they listen again. */
  readonly #listeners = new Set<Machine>();
  readonly #waiting: (() => void)[] = [];
  readonly #steps: readonly RolloutStep[];
  #state: 'planned' | 'due' | 'running' | 'over';
  #endedMicros: Micros = 0;
  hasRestartedHosts = false;

  constructor(options: DeployerOptions) {
    const { rollout } = options.run;
    this.#options = options;
    this.#steps = rollout === undefined || options.disabled.includes('rollout') ? [] : stepsOf(rollout);
    this.#state = this.#steps.length === 0 ? 'over' : 'planned';
  }

  get isOver(): boolean {
    return this.#state === 'over';
  }

  /** Whether every host has the current version for the rest of the run. */
  isUpgraded(): boolean {
    return this.isOver && [...this.#releases.keys()].every(({ node }) => this.#versionOf(node) === 'current');
  }

  /** Time limits count a rollout like a fault. */
  get quietSinceMicros(): Micros | undefined {
    const since = this.#options.faultsEndedMicros();
    return since === undefined || this.#state === 'running' ? undefined : Math.max(since, this.#endedMicros);
  }

  /** Call it before the first start of the host. */
  add(machine: Machine, previous: Release['program']): void {
    const releases = { previous: { name: 'previous', program: previous }, current: { ...machine.release, name: 'current' } };
    this.#releases.set(machine, releases);
    machine.release = releases[this.#versionOf(machine.node)];
  }

  /** For a restart by hand. It takes the host out of the rollout, which would undo it. */
  install(machine: Machine, release: Release): void {
    if (this.#options.disabled.includes('current-version')) return;
    this.#releases.delete(machine);
    machine.release = release;
  }

  begin(): void {
    if (this.#state !== 'planned') return;
    this.#state = 'due';
    const { run } = this.#options;
    this.#after(withinRound(run, run.rollout?.atMicros ?? 0), () => this.#perform(0));
  }

  /** Begins the rollout if need be. */
  whenOver(then: () => void): void {
    if (this.isOver) return then();
    this.#waiting.push(then);
    this.begin();
  }

  /** The caller continues in an event of its own. */
  complete(): Promise<void> {
    const { kernel } = this.#options;
    const caller = kernel.current;
    return new Promise((resolve) => this.whenOver(() => kernel.after(0, caller, 'rolled out', resolve)));
  }

  /** For a run that has reached its end. */
  whyUnchecked(): Caveat | undefined {
    return this.isOver ? undefined : UNFINISHED;
  }

  /** For a run that has reached its end. */
  asked(): readonly Asked[] {
    return this.#steps.length === 0 ? [] : (this.#options.audit()?.asked([...this.#releases.keys()]) ?? []);
  }

  #waveOf(node: NodeId): number {
    const { waves = [], kept = [] } = this.#options.run.rollout ?? {};
    const named = waves.findIndex((wave) => wave.includes(node));
    return named >= 0 || kept.includes(node) ? named : waves.length - 1;
  }

  #versionOf(node: NodeId): Version {
    const { run, disabled } = this.#options;
    if (disabled.includes('current-version')) return 'previous';
    if (run.rollout === undefined || disabled.includes('previous-version')) return 'current';
    return this.#upgradedWaves.has(this.#waveOf(node)) ? 'current' : 'previous';
  }

  #perform(position: number): void {
    const step = this.#steps[position] as RolloutStep; // the callers have checked that there is one
    const isLast = position + 1 === this.#steps.length;
    const next = (): void => {
      const failure = this.#failure();
      if (failure !== undefined) this.#options.failRun(failure);
      else if (isLast) this.#end();
      else this.#after(this.#options.run.rollout?.gapMicros ?? 0, () => this.#perform(position + 1));
    };
    this.#state = 'running';
    this.#whenAllUp(() => this.#restart(step, () => this.#whenAllUp(next)));
  }

  #failure(): string | undefined {
    const { audit, isInService } = this.#options;
    return audit()?.failure((machine) => isInService(machine) && !this.#isAwaited(machine));
  }

  #restart(step: RolloutStep, then: () => void): void {
    const { run, isOfUser, isInService } = this.#options;
    const stopped = new Set<Machine>();
    const look = (): void => {
      // At each look, since the test may start a host meanwhile.
      for (const machine of this.#releases.keys()) {
        if (stopped.has(machine) || this.#waveOf(machine.node) !== step.wave || !isInService(machine)) continue;
        stopped.add(machine);
        this.#options.audit()?.stops(machine);
        if (machine.isListening()) this.#listeners.add(machine);
        machine.awaitsRelease = true;
        machine.stop(isOfUser ? USER_STOP_MICROS : undefined, allowsEffect(run.effectLimits, 'kill', [machine.node]) ? 'kill' : 'wait');
        this.hasRestartedHosts = true;
      }
      if ([...stopped].some(({ isStopping }) => isStopping)) return this.#after(LOOK_MICROS, look);
      this.#switchVersion(step);
      this.#options.audit()?.restarts(stopped, this.#releases.keys());
      for (const machine of stopped) {
        machine.awaitsRelease = false;
        machine.restart();
      }
      then();
    };
    look();
  }

  #switchVersion({ wave, to }: RolloutStep): void {
    if (to === 'current') this.#upgradedWaves.add(wave);
    else this.#upgradedWaves.delete(wave);
    for (const [machine, releases] of this.#releases) machine.release = releases[this.#versionOf(machine.node)];
  }

  #whenAllUp(then: () => void): void {
    const { kernel, faultsEndedMicros } = this.#options;
    const begunMicros = kernel.now();
    const look = (): void => {
      const isLate = kernel.now() >= Math.max(begunMicros, faultsEndedMicros() ?? Number.POSITIVE_INFINITY) + START_MICROS_MAX;
      if (isLate || [...this.#releases.keys()].every((machine) => !this.#isAwaited(machine))) then();
      else this.#after(Math.max(LOOK_MICROS, Math.floor((kernel.now() - begunMicros) / 8)), look);
    };
    look();
  }

  #isAwaited(machine: Machine): boolean {
    if (!this.#options.isInService(machine)) return machine.isHalted && machine.isAbsent;
    return !machine.isUp || machine.isStopping || (this.#listeners.has(machine) && !machine.isListening());
  }

  #end(): void {
    this.#state = 'over';
    this.#endedMicros = this.#options.kernel.now();
    for (const then of this.#waiting.splice(0)) then();
  }

  #after(micros: Micros, then: () => void): void {
    this.#options.kernel.after(micros, undefined, 'rollout', then);
  }
}
