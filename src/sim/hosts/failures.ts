/** Decides what follows when a program fails: a handler of its own takes the error, its supervisor restarts it, or the run ends. */
import type { Micros, NodeId } from '../../core/ports.js';
import { comparableOutput } from '../../core/printed-output.js';
import type { Caveat, Run } from '../../core/run.js';
import type { Scenario } from '../../core/scenario.js';
import type { TraceListener } from '../../core/trace.js';
import { UsageError } from '../../core/usage-error.js';
import type { Ledger } from '../audit/ledger.js';
import { type Crash, crashOf, FailedStarts } from './crashes.js';
import { textOf } from './error-text.js';
import type { FaultPlan } from '../injection/fault-plan.js';
import { type AmbientUse, REFUSED_IMPORT } from '../guard/gate.js';
import type { HostControl } from './hosts.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Machine } from './machine.js';
import type { Process } from '../kernel/process.js';
import { Refusals } from './refusals.js';
import { failedExit, restarted, UncaughtErrors } from './restart-caveats.js';

/** What a run says about the error that has ended it. */
export type Thrown = Pick<Run, 'thrown' | 'uncaught' | 'assertion' | 'isUnhandledRejection'>;

export interface FailuresOptions {
  readonly kernel: Kernel;
  readonly hosts: HostControl;
  readonly plan: FaultPlan;
  readonly scenario: Pick<Scenario, 'judgesRestarts' | 'environment' | 'failsOnCrash'>;
  readonly ledger: Ledger | undefined;
  readonly machines: ReadonlyMap<NodeId, Machine>;
  /** What may explain a failure so far. See `Stage.isDisturbed`. */
  readonly disturbance: () => 'by the test' | 'by the seed' | undefined;
  readonly caveat: (caveat: Caveat) => void;
  /** Ends the run with the verdict `crash`. */
  readonly failRun: (reason: string, thrown?: Thrown) => void;
}

/** An error of a check reaches the program that emitted the event. If that caught it or was restarted, the run would pass unchecked. */
export function failingOnError(check: TraceListener, failRun: FailuresOptions['failRun']): TraceListener {
  return (event) => {
    try {
      check(event);
    } catch (error) {
      failRun(`a check of the event '${event.body.type}' threw: ${crashOf(error).whole}`);
      throw error;
    }
  };
}

/** A printed error has its message above its stack and its properties. */
const PRINTED_ERROR_LINES_MAX = 30;
/** A handler of uncaught errors may flush logs and drain connections before it exits. A later exit has another cause. */
const SHUTDOWN_MICROS_MAX = 30_000_000;
const FOR_INTENDED_CRASH = "If its program is meant to crash and restart, set 'failsOnCrash: false', or 'mayCrash' in a workload.";

const exitText = (code: number, printed = ''): string => `exit code ${code}, after printing ${JSON.stringify(printed)}`;

export class Failures {
  readonly refusals = new Refusals();
  /** The message of a refused function, if a program has died of it. */
  refusal: string | undefined;
  /** The message of a server that cannot start with what it was given, or of a refused `import()`. */
  #badInput: string | undefined;
  /** The message of any other UsageError that has ended the run. */
  #misuse: string | undefined;
  readonly #options: FailuresOptions;
  readonly #failedStarts = new FailedStarts();
  readonly #uncaught = new UncaughtErrors();
  /** The latest error that a process has got in a handler such as `uncaughtException`, which often logs it and exits. */
  readonly #handled = new WeakMap<Process, { readonly text: string; readonly at: Micros }>();

  constructor(options: FailuresOptions) {
    this.#options = options;
  }

  /** @param includesMisuse false for a seed, where a wrong argument may follow from a bug that a fault has exposed. */
  badInput(includesMisuse: boolean): string | undefined {
    return this.#badInput ?? (includesMisuse ? this.#misuse : undefined);
  }

  /** Nothing has caught an error. That of a dead process is ignored, unless it comes from the step in which its function returned. */
  crashed(process: Process, thrown: unknown, rejected?: Promise<unknown>): void {
    const { kernel, hosts, machines } = this.#options;
    let error = thrown;
    this.#handled.set(process, { text: textOf(thrown), at: kernel.now() });
    try {
      if (process.alive && process.uncaught?.(thrown, rejected) === true) return this.#tookError(process, thrown);
    } catch (fromHandler) {
      error = fromHandler;
    }
    if (!process.alive && (!process.hasReturned || hosts.isSupervised(process.node))) return;
    const rejection = rejected !== undefined && error === thrown && ({ isUnhandledRejection: true } as const);
    const { event, text, whole, described } = this.#crashOf(process, error, rejection);
    kernel.emit(process, event, () => ({ error: text, ...rejection }));
    this.#options.ledger?.failed(process, whole);
    const machine = machines.get(process.node);
    this.refusal ??= this.refusals.quotedIn(text);
    if (this.refusal === undefined && machine !== undefined && hosts.failed(process, machine)) {
      if (this.#reportUncaught(process, text, whole, described)) this.#restarts(process, whole);
      return;
    }
    if (process.failsRun && error instanceof UsageError) this.#badInput = error.message;
    // A Node program has no `sim`, so its errors are those of the system.
    else if (error instanceof UsageError && process.idle === undefined) this.#misuse ??= error.message;
    this.#failForUncaught(process.node, whole, described);
  }

  #failForUncaught(host: NodeId, error: string, described?: Thrown): void {
    const [line = ''] = error.split('\n');
    this.#options.failRun(`${host} crashed: ${error}`, { ...described, uncaught: { host, line } });
  }

  #crashOf({ node }: Process, error: unknown, known: Thrown | false = false): Crash & { readonly described: Thrown } {
    const crash = crashOf(error);
    const assertion = this.#options.scenario.environment?.assertionOf?.(error);
    return { ...crash, described: { ...known, thrown: crash.kind, ...(assertion && { assertion: { ...assertion, host: node } }) } };
  }

  /** The error of a child is a matter of its parent. But workers of `node:cluster` are the server itself, and their primary is only a supervisor. */
  #tookError(process: Process, error: unknown): void {
    const { scenario } = this.#options;
    if (process.cluster === undefined || process.alive || scenario.failsOnCrash === false) return;
    const { text, whole, described } = this.#crashOf(process, error);
    this.refusal ??= this.refusals.quotedIn(text);
    this.#reportUncaught(process, text, whole, described);
  }

  /** A program has used something real. */
  refused({ node, api, remedy, stack }: AmbientUse): void {
    const message = `${node} used ${api}, which no simulation can repeat; ${remedy}`;
    // Node remembers a failed import. Later runs would get its error without a refusal, and could catch it and pass.
    if (api === REFUSED_IMPORT.api) this.#badInput = message;
    this.#options.failRun(`${message}\n${stack}`);
  }

  /** A call got input that it does not take. The run fails even if the program catches the error. */
  rejected(message: string): void {
    if (this.#options.kernel.current === undefined) return;
    this.#badInput = message;
    this.#options.failRun(message);
  }

  /** A program has ended itself. Returns false if it starts again. */
  exited(process: Process, machine: Machine, code: number): boolean {
    const staysDown = this.#options.hosts.exited(process, machine, code);
    if (code === 0) {
      // A handler may shut down gracefully, as it does for a signal.
      const handled = process.stopping || !this.#options.hosts.alwaysRestarts(process.node) ? undefined : this.#lastUncaught(process);
      if (handled !== undefined) this.#reportUncaught(process, handled);
      return staysDown;
    }
    const why = exitText(code, machine.logs.at(-1));
    if (!process.stopping) this.#options.ledger?.failed(process, why);
    if (this.#diedOfRefusal(process, machine)) this.#options.failRun(`${process.node} ended with ${why}`);
    else if (!staysDown) this.#restartsAfterExit(process, why);
    else if (!process.stopping) this.#endedWithFailure(machine, code);
    return staysDown;
  }

  /** The audit fails the run if the simulation never asks for the code. */
  #endedWithFailure({ node, logs }: Machine, code: number): void {
    const { scenario, ledger, caveat, disturbance } = this.#options;
    caveat(failedExit(node));
    const cause = disturbance();
    if (ledger !== undefined && scenario.failsOnCrash !== false && cause !== 'by the test')
      ledger.of(node).failedExit = {
        why: exitText(
          code,
          logs.findLast((line) => comparableOutput(line) !== ''),
        ),
        isUndisturbed: cause === undefined,
      };
  }

  /** A program may print a refusal and do without the function. It has died of one only if it exits in the same step. */
  #diedOfRefusal(process: Process, { logs }: Machine): boolean {
    const printed = process.refusedInStep === process.steps ? logs.slice(-PRINTED_ERROR_LINES_MAX) : [];
    this.refusal ??= this.refusals.quotedIn([this.#lastUncaught(process) ?? '', ...printed].join('\n'));
    return this.refusal !== undefined;
  }

  #restartsAfterExit(process: Process, why: string): void {
    const handled = this.#lastUncaught(process);
    // To die of SIGTERM is no failure.
    if (handled === undefined ? !process.stopping : this.#reportUncaught(process, handled)) this.#restarts(process, why);
  }

  /** The error for which a handler ends the process now, if any. */
  #lastUncaught(process: Process): string | undefined {
    const handled = this.#handled.get(process);
    return handled !== undefined && this.#options.kernel.now() - handled.at <= SHUTDOWN_MICROS_MAX ? handled.text : undefined;
  }

  /** A process that is restarted has died of this error. Returns whether the run goes on. @param whole with its stack */
  #reportUncaught({ node }: Process, error: string, whole = error, described?: Thrown): boolean {
    const { scenario, caveat } = this.#options;
    if (scenario.judgesRestarts === true) return true;
    if (scenario.failsOnCrash !== false) {
      this.#failForUncaught(node, `${whole}\n${FOR_INTENDED_CRASH}`, described);
      return false;
    }
    const named = this.#uncaught.caveatOf(node, error);
    if (named !== undefined) caveat(named);
    return true;
  }

  #restarts(process: Process, why: string): void {
    const { plan, caveat, failRun } = this.#options;
    if (!plan.hasFired) caveat(restarted(process.node));
    const reason = plan.actsOn('disk') ? undefined : this.#failedStarts.add(process, why);
    if (reason !== undefined) failRun(reason);
  }
}
