/** Assembles the result of a run. */
import { type Asked, type Case, type Caveat, type FaultReport, type Run, type Verdict } from '../../core/run.js';
import type { Thrown } from '../hosts/failures.js';
import type { InvariantChecker } from '../trace/invariant-checker.js';
import type { Kernel } from '../kernel/kernel.js';
import type { RunConformance } from '../simulate-options.js';

/** Why a run has ended early. */
export interface EarlyEnd extends Pick<Run, 'briefReason'> {
  readonly verdict: Verdict;
  readonly reason: string;
  readonly thrown?: Thrown | undefined;
  /** The first thing that has not converged is a client. */
  readonly waitsForClient?: boolean;
}

export interface ResultInput {
  readonly run: Case;
  readonly withinBudget: boolean;
  readonly ended: EarlyEnd | undefined;
  readonly otherHosts: readonly string[];
  readonly pending: readonly string[];
  readonly tcp: { waiting(): readonly string[]; halfOpen(): readonly { readonly node: string; readonly to: string }[] };
  /** See `CallTracker.endless`. */
  readonly endless?: string | undefined;
  readonly invariants: InvariantChecker;
  readonly conformance: RunConformance | undefined;
  readonly kernel: Kernel;
  readonly counts: readonly (readonly [name: string, count: number])[];
  readonly faults: readonly FaultReport[];
  readonly sometimes: Readonly<Record<string, number>>;
  readonly caveats: readonly Caveat[];
  readonly asked: readonly Asked[];
  readonly files: ReadonlyMap<string, string>;
  readonly versions: Run['versions'];
  readonly outputHash: string | undefined;
  /** Replaces the buggify points of the case. */
  readonly choices: Case['choices'] | undefined;
  readonly recorded: boolean;
}

/**
 * A violated invariant determines the verdict before a divergence from a spec, because users notice the violation. The divergence often
 * explains it.
 */
export function resultOf(input: ResultInput): Run {
  const undecided = input.invariants.undecided();
  const ended: EarlyEnd | undefined = input.ended ?? (undecided === undefined ? undefined : { verdict: 'unknown', reason: undecided });
  const { run, invariants, conformance, kernel } = input;
  const diverged = conformance?.violations() ?? [];
  const wouldPass = diverged.length === 0 && invariants.violations.length === 0 && (ended?.verdict ?? 'pass') === 'pass';
  const divergences = wouldPass ? (conformance?.unexercised?.() ?? []) : diverged;
  const violations = [...invariants.violations, ...divergences];
  const verdict = invariants.violations.length > 0 ? 'violation' : divergences.length > 0 ? 'spec-divergence' : (ended?.verdict ?? 'pass');
  const [stuck] = verdict === 'liveness' ? input.tcp.halfOpen() : [];
  const hang = stuck && `${stuck.node} did not exit, and its connection to ${stuck.to} is half-open`;
  const cause = hang !== undefined && ended?.waitsForClient === true ? `${ended.briefReason}: ${hang}` : ended?.reason;
  const reason = violations.length > 0 ? undefined : cause;
  const isLate = (verdict !== 'pass' && input.pending.length > 0) || violations.some(({ isTimeout }) => isTimeout);
  const waiting = isLate
    ? [
        ...(input.endless === undefined ? [] : [input.endless]),
        ...input.tcp.waiting(),
        ...(hang === undefined ? [] : [`${hang}: its peer is gone, and only keep-alive or a timeout would end it`]),
      ]
    : [];
  const idleInvariants = invariants.idle();
  const unexercised = invariants.unexercised();
  return {
    seed: run.seed,
    scenario: run.scenario,
    case: input.choices === undefined ? run : { ...run, choices: input.choices },
    verdict,
    withinBudget: input.withinBudget,
    ...(reason === undefined ? {} : { reason }),
    ...(reason !== undefined && ended?.briefReason !== undefined && { briefReason: ended.briefReason }),
    ...(verdict === 'crash' && input.ended?.thrown),
    ...(verdict !== 'pass' && input.otherHosts.length > 0 && { otherHosts: input.otherHosts }),
    violations,
    pending: input.pending,
    ...(waiting.length === 0 ? {} : { waiting }),
    judgements: invariants.judgements(),
    ...(unexercised.length === 0 ? {} : { unexercised }),
    ...(invariants.statedChecks.size === 0 ? {} : { statedChecks: Object.fromEntries(invariants.statedChecks) }),
    ...(idleInvariants.length === 0 ? {} : { idleInvariants }),
    ...(invariants.seenTypes === undefined ? {} : { eventTypes: [...invariants.seenTypes] }),
    simMicros: kernel.now(),
    events: kernel.eventsRun,
    traceEvents: kernel.traceEvents,
    traceHash: kernel.traceHash(),
    ...(input.outputHash === undefined ? {} : { outputHash: input.outputHash }),
    counts: Object.fromEntries([...input.counts].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))),
    faults: input.faults,
    sometimes: input.sometimes,
    spec: conformance?.report() ?? {},
    ...(input.versions && { versions: input.versions }),
    ...(input.files.size === 0 ? {} : { files: Object.fromEntries(input.files) }),
    ...(input.caveats.length === 0 ? {} : { caveats: input.caveats.toSorted((a, b) => (a.id < b.id ? -1 : 1)) }),
    ...(input.asked.length === 0 ? {} : { asked: input.asked }),
    ...(input.recorded ? { decisions: kernel.decisions } : {}),
  };
}
