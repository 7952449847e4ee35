/**
 * Checks at the end of a simulation that its workload ran. Faults and unlucky timing leave work undone in correct systems too. So a gap
 * counts if the run without faults has it as well, or if no fault has acted and timing cannot explain it.
 */
import type { Names } from '../../core/environment.js';
import type { Micros, NodeId } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import { type AuditBaseline, type HostProgress, type Learned, NO_BASELINE } from '../../core/workload-audit.js';
import type { HostControl } from '../hosts/hosts.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Machine } from '../hosts/machine.js';
import { type AuditedHost, GAP_RULES, type Gap, hiddenCrashId, isAwaitedBy } from './gaps.js';
import { Ledger, type OpenRequest } from './ledger.js';
import { RolloutAudit } from './rollout-audit.js';

/** Fifty clients with one mistake would fill the report. */
const HOSTS_PER_RULE_MAX = 3;
/** Bounds the cost of hosts that never end. */
const OVERTIME_EVENTS_MAX = 10_000;
const LOOK_MICROS_MIN: Micros = 1_000;
/** The pause between two looks at the bounds is this part of the overtime so far. */
const LOOK_DIVISOR = 8;

export interface AuditOptions {
  readonly kernel: Kernel;
  readonly hosts: HostControl;
  readonly names: Names;
  readonly machines: ReadonlyMap<NodeId, Machine>;
}

export interface AuditResult {
  readonly caveats: readonly Caveat[];
  /** Why the run fails, if it does. */
  readonly failure: string | undefined;
}

export class Audit {
  readonly ledger: Ledger;
  readonly rollout: RolloutAudit;
  readonly #options: AuditOptions;

  constructor(options: AuditOptions) {
    this.#options = options;
    this.ledger = new Ledger(options.kernel, options.hosts, options.names);
    this.rollout = new RolloutAudit(this.ledger);
  }

  judge(baseline: AuditBaseline, hadFaults: boolean): AuditResult {
    const counts = ({ id, isCertain }: Gap): boolean => baseline.gaps.includes(id) || (isCertain && !hadFaults);
    const gaps = this.#gapsByRule(baseline).flatMap((found) => found.filter(counts).slice(0, HOSTS_PER_RULE_MAX));
    return {
      caveats: gaps.filter(({ failsRun }) => failsRun !== true).map(({ id, text }) => ({ id, text })),
      failure: gaps.find(({ failsRun }) => failsRun === true)?.text,
    };
  }

  /**
   * Call it at the end of the run without faults. Where a gap is in doubt, the hosts keep running for up to `overtimeMicros`. Only seeds
   * with `AuditBaseline.continues` have such an overtime, so it changes no other trace.
   */
  async baseline(overtimeMicros: Micros, keepRunning: () => Promise<unknown>): Promise<Learned> {
    const clients = new Map<NodeId, HostProgress>();
    for (const node of this.#options.machines.keys()) {
      const { finishedAfterSteps: steps, assertions } = this.ledger.of(node);
      if (steps !== undefined) clients.set(node, { steps, assertions });
    }
    const gaps = this.#gapsByRule(NO_BASELINE).flat();
    // A client may rightly fail once the test has taken its server away.
    const isCalm = this.#options.hosts.calmPeriod !== undefined;
    if (gaps.some(({ isConfirmed }) => isConfirmed !== undefined)) {
      this.stopAfter(overtimeMicros);
      await keepRunning();
    }
    const confirmed = gaps.filter((gap) => gap.isConfirmed?.() !== false);
    const unawaited = isCalm ? confirmed.flatMap((gap) => gap.unawaited ?? []) : [];
    return {
      baseline: { clients, gaps: confirmed.map(({ id }) => id) },
      ...(unawaited.length > 0 && { unawaited: { returned: unawaited.flatMap(({ returned }) => returned) } }),
    };
  }

  /** Of a run without faults that has crashed before its end. */
  baselineOfCrash(): AuditBaseline {
    const crashed = [...this.#options.machines.keys()].filter((node) => this.ledger.of(node).failures > 0);
    return { ...NO_BASELINE, gaps: crashed.map(hiddenCrashId) };
  }

  /** Bounds an overtime that begins now. */
  stopAfter(micros: Micros): void {
    const { kernel } = this.#options;
    const begun = kernel.now();
    const eventsMax = kernel.eventsRun + OVERTIME_EVENTS_MAX;
    const look = (): void => {
      const elapsed = kernel.now() - begun;
      if (elapsed >= micros || kernel.eventsRun >= eventsMax) kernel.stop();
      else kernel.after(Math.max(LOOK_MICROS_MIN, Math.floor(elapsed / LOOK_DIVISOR)), undefined, 'overtime', look);
    };
    look();
  }

  #gapsByRule(baseline: AuditBaseline): Gap[][] {
    const { kernel, hosts, machines } = this.#options;
    const waiting = [...machines.keys()].flatMap((node) => this.#waitsOf(node));
    const audited = [...machines].map(
      ([node, machine]): AuditedHost => ({
        machine,
        account: this.ledger.of(node),
        restart: hosts.policyOf(node),
        isOutside: hosts.serviceKind(node) === 'outside' || hosts.isManaged(node),
        isStarted: hosts.hasStarted(node),
        isExiting: machine.process?.idle !== undefined && kernel.isIdle(machine.process),
        baseline,
        outgoing: waiting.filter(({ process }) => process.node === node),
        incoming: waiting.filter(({ server }) => server === node),
      }),
    );
    return GAP_RULES.map((rule) => audited.flatMap((host) => rule(host) ?? []));
  }

  #waitsOf(node: NodeId): OpenRequest[] {
    const account = this.ledger.of(node);
    return [...account.open].filter((request) => isAwaitedBy(account, request) && this.ledger.isUndisturbed(request));
  }
}
