/**
 * The phases of one run: setup without faults, chaos with workload and faults, healing with convergence within a limit, and verification.
 * The last three are a round, of which a case may have several.
 */
import type { Micros, NodeId, Platform, Timer } from '../../core/ports.js';
import { roundAt, withinRound } from '../../core/rounds.js';
import type { Case, Caveat, Limits, Operation } from '../../core/run.js';
import type { PhaseControl, RunnableScenario, Stage } from '../../core/scenario.js';
import type { Budget } from '../../core/seams.js';
import { modeOf } from '../../core/scenario-mode.js';
import type { Deployer } from '../hosts/deployer.js';
import type { HostControl } from '../hosts/hosts.js';
import type { Machine } from '../hosts/machine.js';
import type { FaultPlan } from '../injection/fault-plan.js';
import type { SharedWorld } from '../injection/shared-world.js';
import { resume } from '../injection/world.js';
import type { Ending, Kernel } from '../kernel/kernel.js';
import type { SimCalendar } from './calendar.js';
import type { EarlyEnd } from './run-result.js';

export type Phase = 'setup' | 'chaos' | 'heal' | 'verify' | 'end';

/** How often convergence is checked after healing. */
const CONVERGENCE_TICK_MICROS: Micros = 100_000;
/** A longer wait of generated calls needs no looks. */
const UNWATCHED_MICROS_MIN: Micros = 6_000_000;
/** The machine that sets up and reads back. Faults never target it. */
const OBSERVER: NodeId = 'observer';

const UNFINISHED: Caveat = {
  id: 'unfinished',
  text: "A run did not finish in time, so its last checks were not made. The profile 'beyond-budget' allows that.",
};

/** What the phases use of their run. */
export interface RunParts<Parts> {
  readonly run: Case;
  readonly stage: Stage<Parts>;
  readonly calendar: SimCalendar;
  readonly plan: FaultPlan;
  readonly hosts: HostControl;
  readonly deployer: Deployer;
  readonly servers: readonly Machine[];
  readonly withinBudget: boolean;
  readonly convergence: { pending(): readonly string[] } | undefined;
  budget(round: number): Budget;
  /** What faults can change within this budget. */
  world(budget: Budget): SharedWorld;
  /** Runs a program on a new machine. `what` labels its random stream. */
  asClient(node: NodeId, what: string, program: (platform: Platform) => Promise<void>, done: () => void): void;
  /** Only the first verdict counts. */
  decide(end: EarlyEnd): void;
}

export class Phases<Parts> {
  readonly #kernel: Kernel;
  readonly #scenario: RunnableScenario<Parts>;
  readonly #isLedByClient: boolean;
  readonly #parts: RunParts<Parts>;
  readonly #busyClients = new Set<NodeId>();
  /** Callbacks that have only looked for convergence. */
  looks = 0;
  #phase: Phase = 'setup';
  #round = 0;
  #pending: readonly string[] = [];
  /** Calls of `delayHealing` that have not ended, and whether healing waits for them. */
  #delays = 0;
  #isHealingDue = false;
  /** The next look for convergence, while that is far away. */
  #distantLook: { readonly timer: Timer; readonly look: () => void } | undefined;

  constructor(kernel: Kernel, scenario: RunnableScenario<Parts>, parts: RunParts<Parts>) {
    this.#kernel = kernel;
    this.#scenario = scenario;
    this.#isLedByClient = modeOf(scenario).phasesLedBy === 'client';
    this.#parts = parts;
  }

  get current(): Phase {
    return this.#phase;
  }

  get round(): { readonly number: number; readonly isLast: boolean } {
    const number = Math.max(1, this.#round);
    return { number, isLast: number === (this.#parts.run.rounds ?? 1) };
  }

  setUp(): void {
    this.#enter('setup');
    for (const machine of this.#parts.servers) machine.boot('start');
    const { setUp } = this.#scenario;
    const begin = (): void => void this.#kernel.after(0, undefined, 'chaos', () => this.chaos());
    if (this.#isLedByClient) this.#startClient(1, this.#parts.run.workload.operations);
    else if (setUp === undefined) begin();
    else this.#parts.asClient(OBSERVER, 'set up', (platform) => setUp.call(this.#scenario, platform, this.#parts.stage), begin);
    this.#parts.calendar.limit(this.#scenario.convergenceMicros, 'setup bound', () => {
      if (this.#phase === 'setup') this.#endPending(['set-up has not completed']);
    });
  }

  chaos(): void {
    const { run, plan, deployer } = this.#parts;
    const round = ++this.#round;
    const budget = this.#parts.budget(round);
    this.#enter('chaos');
    plan.begin(this.#parts.world(budget), budget.clients, run.effectLimits, run);
    if (run.rollout?.awaitsCall !== true && this.#isRolloutDue()) deployer.begin();
    const operations = this.#operationsOfRound();
    for (let client = 1; client <= run.workload.clients && !this.#isLedByClient; client++) {
      const own = operations.filter((operation) => operation.client === client);
      this.#startClient(client, own);
    }
    this.#kernel.after(run.chaosMicros, undefined, 'heal', () => {
      if (round === this.#round) this.heal();
    });
  }

  #operationsOfRound(): readonly Operation[] {
    const { run } = this.#parts;
    if (run.rounds === undefined) return run.workload.operations;
    return run.workload.operations
      .filter(({ atMicros }) => roundAt(run, atMicros) === this.#round)
      .map((operation) => ({ ...operation, atMicros: withinRound(run, operation.atMicros) }));
  }

  #isRolloutDue(): boolean {
    const { run } = this.#parts;
    return roundAt(run, run.rollout?.atMicros ?? 0) <= this.#round;
  }

  /** Labels the random stream of a program that each round starts again. */
  #inRound(what: string): string {
    return this.#round > 1 ? `${what} in round ${this.#round}` : what;
  }

  #startClient(client: number, operations: readonly Operation[]): void {
    const node = this.#scenario.clientName?.(client) ?? `c${client}`;
    const done = (): void => {
      this.#busyClients.delete(node);
      if (this.#scenario.endsWithClients !== true || this.#busyClients.size > 0) return;
      if (this.#phase === 'chaos') this.heal();
      else this.#parts.plan.healAll();
      this.#lookSoon();
    };
    this.#busyClients.add(node);
    this.#parts.asClient(node, this.#inRound('client'), (platform) => this.#scenario.client(platform, this.#parts.stage, operations), done);
  }

  /** See `Stage.delayHealing`. */
  delayHealing(): (() => void) | undefined {
    if (this.#phase !== 'chaos') return undefined;
    let isOver = false;
    this.#delays++;
    return () => {
      if (isOver) return;
      isOver = true;
      if (--this.#delays > 0 || !this.#isHealingDue) return;
      this.#isHealingDue = false;
      this.#kernel.after(0, undefined, 'heal', () => this.heal());
    };
  }

  heal(): void {
    if (this.#phase !== 'chaos') return;
    if (this.#delays > 0) {
      this.#isHealingDue = true;
      return this.#endFaults();
    }
    // Invariants expect calm from this phase on. The function of a simulation awaits its rollout itself.
    if (!this.#parts.deployer.isOver && this.#isRolloutDue() && this.#scenario.endsWithClients !== true) {
      this.#endFaults();
      return this.#parts.deployer.whenOver(() => this.heal());
    }
    this.#enter('heal');
    this.#endFaults();
    const bound = this.#kernel.now() + this.#scenario.convergenceMicros;
    const { calendar } = this.#parts;
    const excusedBefore = calendar.excusedMicros;
    const quietUntil = this.#kernel.now() + (this.#parts.run.quietMicros ?? 0);
    const look = (): void => {
      if (this.#phase !== 'heal') return;
      const pending = this.#pendingNow();
      const quietLeft = quietUntil - this.#kernel.now();
      if (pending.length === 0 && quietLeft > 0) this.#kernel.after(quietLeft, undefined, 'convergence', lookAgain);
      else if (pending.length === 0) this.#verify(bound);
      else if (this.#kernel.now() >= bound + calendar.excusedMicros - excusedBefore && this.#isQuietForLong()) this.#endPending(pending);
      else if (calendar.excusedMicrosLeft > UNWATCHED_MICROS_MIN)
        this.#distantLook = { timer: this.#kernel.after(calendar.excusedMicrosLeft, undefined, 'convergence', lookAgain), look: lookAgain };
      else this.#kernel.after(CONVERGENCE_TICK_MICROS, undefined, 'convergence', lookAgain);
    };
    const lookAgain = (): void => {
      this.looks++;
      this.#distantLook = undefined;
      look();
    };
    look();
  }

  #lookSoon(): void {
    if (this.#distantLook === undefined) return;
    this.#distantLook.timer.cancel();
    this.#kernel.after(CONVERGENCE_TICK_MICROS, undefined, 'convergence', this.#distantLook.look);
  }

  #endFaults(): void {
    const mayWakeLate = this.#busyClients.size > 0 && !this.#isLedByClient;
    this.#parts.plan.healAll(mayWakeLate ? this.#scenario.convergenceMicros / 2 : 0);
    for (const machine of this.#parts.servers) {
      if (machine.process?.paused === true) resume(this.#kernel, machine);
      machine.variant = undefined;
      // An orderly restart returns to the drawn settings.
      if (machine.runningVariant !== undefined) machine.stop();
      if (this.#parts.hosts.startsAgain(machine)) machine.restart();
    }
  }

  /** A fault that woke after healing starts the time to converge again. */
  #isQuietForLong(): boolean {
    const since = this.#parts.deployer.quietSinceMicros;
    return since !== undefined && this.#kernel.now() >= since + this.#scenario.convergenceMicros;
  }

  #verify(bound: Micros): void {
    this.#enter('verify');
    const { verify } = this.#scenario;
    const { number, isLast } = this.round;
    const end = (): void => {
      if (!isLast) return void this.#kernel.after(0, undefined, 'chaos', () => this.chaos());
      this.#enter('end');
      this.#kernel.stop();
    };
    if (verify === undefined) return end();
    this.#parts.asClient(OBSERVER, this.#inRound('verify'), (platform) => verify.call(this.#scenario, platform, this.#parts.stage), end);
    // Reading back has the same time limit as converging, from here on.
    const verifyBound = Math.max(bound, this.#kernel.now() + this.#scenario.convergenceMicros);
    this.#parts.calendar.limit(verifyBound - this.#kernel.now(), 'verify bound', () => {
      if (this.#phase === 'verify' && number === this.#round) this.#endPending(['reading everything back after healing has not completed']);
    });
  }

  #pendingNow(): string[] {
    const clients = [...this.#busyClients].map((node) => `client ${node} has not completed its operations`);
    // A process that does not stop by itself is killed at its time limit. The run must last until then, even if nothing else is pending.
    const stopping = this.#parts.servers.filter(({ isStopping }) => isStopping);
    const stops = stopping.map(({ node }) => `${node} was asked to stop and has not ended`);
    return [...clients, ...stops, ...(this.#parts.convergence?.pending() ?? [])];
  }

  /** Ends the run because it has not converged in time. */
  #endPending(pending: readonly string[]): void {
    this.#pending = pending;
    // No fault acts during setup, so no profile excuses it.
    if (this.#parts.withinBudget || this.#phase === 'setup') {
      const briefReason = `not converged within ${this.#scenario.convergenceMicros / 1_000_000} s of simulated time`;
      const waitsForClient = this.#phase === 'heal' && this.#busyClients.size > 0;
      this.#parts.decide({ verdict: 'liveness', reason: `${briefReason}: ${pending[0] ?? ''}`, briefReason, waitsForClient });
    } else this.#parts.stage.caveat(UNFINISHED);
    this.#kernel.stop();
  }

  #enter(phase: Phase): void {
    this.#phase = phase;
    const hasRound = this.#parts.run.rounds !== undefined && phase !== 'setup' && phase !== 'end';
    this.#kernel.emit(undefined, hasRound ? { type: 'phase', phase, round: this.#round } : { type: 'phase', phase });
  }

  /** Decides the verdict of a run that the kernel has ended by itself. Returns what was left unfinished. */
  finish(ending: Ending): readonly string[] {
    const pending = ending.kind === 'stopped' ? this.#pending : this.#pendingNow();
    const ended = verdictOfEnding(ending, this.#phase, pending, this.#parts.run.limits);
    if (ended !== undefined) this.#parts.decide(ended);
    return pending;
  }
}

/** A phase begins in an event of the world. The client then continues in an event of its own. */
export function phaseControl(kernel: Kernel, begin: Readonly<Record<'chaos' | 'heal', () => void>>): PhaseControl {
  const enter = (phase: 'chaos' | 'heal'): Promise<void> => {
    const client = kernel.current;
    return new Promise((resolve) => {
      kernel.after(0, undefined, phase, () => {
        begin[phase]();
        kernel.after(0, client, 'phase begun', resolve);
      });
    });
  };
  return { beginChaos: () => enter('chaos'), heal: () => enter('heal') };
}

/** Undefined if the run was stopped, and so has its verdict from elsewhere. */
function verdictOfEnding(ending: Ending, phase: Phase, pending: readonly string[], limits: Limits): EarlyEnd | undefined {
  if (ending.kind === 'idle')
    return { verdict: 'hang', reason: `no event is pending, but ${pending[0] ?? `the ${phase} phase waits for a promise`}` };
  if (ending.kind === 'hung') return { verdict: 'hang', reason: ending.reason };
  if (ending.kind !== 'limit') return undefined;
  const verdict = ending.limit === 'simMicros' ? 'unknown' : 'hang';
  return { verdict, reason: `limit reached: ${ending.limit} = ${limits[ending.limit]} in the ${phase} phase` };
}
