/** Decides what follows when a program fails: a handler of its own takes the error, its supervisor restarts it, or the run ends. */
import type { NodeId } from '../core/ports.js';
import type { Caveat } from '../core/run.js';
import type { TraceListener } from '../core/trace.js';
import { UsageError } from '../core/usage-error.js';
import type { Ledger } from './audit/ledger.js';
import { crashOf, FailedStarts } from './crashes.js';
import type { FaultPlan } from './fault-plan.js';
import { type AmbientUse, REFUSED_IMPORT } from './guard/gate.js';
import type { HostControl } from './hosts.js';
import type { Kernel } from './kernel.js';
import type { Machine } from './machine.js';
import type { Process } from './process.js';
import { type Ignored, strictError } from '../core/ignored-input.js';

export interface FailuresOptions {
  readonly kernel: Kernel;
  readonly hosts: HostControl;
  readonly plan: FaultPlan;
  readonly ledger: Ledger | undefined;
  readonly machines: ReadonlyMap<NodeId, Machine>;
  readonly caveat: (caveat: Caveat) => void;
  /** Ends the run with the verdict `crash`. */
  readonly failRun: (reason: string) => void;
}

/** The code is a result that a simulation may expect, so it fails no run. */
const failedExit = (node: NodeId): Caveat => ({
  id: `exit-code/${node}`,
  text: `The program of '${node}' exited with a code other than 0, which does not fail a run. If it should, assert on the value of its 'finished'.`,
});

export const restarted = (node: NodeId): Caveat => ({
  id: `restarted/${node}`,
  text: `The program of '${node}' failed before any fault had acted, and was restarted. To see the error, leave out its option 'restart'.`,
});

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

export class Failures {
  /** The message of a server that cannot start with what it was given, or of a refused `import()`. */
  #badInput: string | undefined;
  /** The message of any other UsageError that has ended the run. */
  #misuse: string | undefined;
  readonly #options: FailuresOptions;
  readonly #failedStarts = new FailedStarts();

  constructor(options: FailuresOptions) {
    this.#options = options;
  }

  /** @param includesMisuse false for a seed, where a wrong argument may follow from a bug that a fault has exposed. */
  badInput(includesMisuse: boolean): string | undefined {
    return this.#badInput ?? (includesMisuse ? this.#misuse : undefined);
  }

  /** Nothing has caught an error. That of a dead process is ignored, unless it comes from the step in which its function returned. */
  crashed(process: Process, thrown: unknown, rejected?: Promise<unknown>): void {
    const { kernel, hosts, machines, failRun } = this.#options;
    let error = thrown;
    try {
      if (process.alive && process.uncaught?.(thrown, rejected) === true) return;
    } catch (fromHandler) {
      error = fromHandler;
    }
    if (!process.alive && (!process.hasReturned || hosts.isSupervised(process.node))) return;
    const { event, text, whole } = crashOf(error);
    kernel.emit(process, event, () => ({ error: text }));
    this.#options.ledger?.failed(process, whole);
    const machine = machines.get(process.node);
    if (machine !== undefined && hosts.failed(process, machine)) return this.#restarts(process, whole);
    if (process.failsRun && error instanceof UsageError) this.#badInput = error.message;
    // A Node program has no `sim`, so its errors are those of the system.
    else if (error instanceof UsageError && process.idle === undefined) this.#misuse ??= error.message;
    failRun(`${process.node} crashed: ${whole}`);
  }

  /** A program has used something real. */
  refused({ node, api, remedy, stack }: AmbientUse): void {
    const message = `${node} used ${api}, which no simulation can repeat; ${remedy}`;
    // Node remembers a failed import. Later runs would get its error without a refusal, and could catch it and pass.
    if (api === REFUSED_IMPORT.api) this.#badInput = message;
    this.#options.failRun(`${message}\n${stack}`);
  }

  /** A call got input that has no effect. Returns false if no process made it. A strict run fails even if the program catches the error. */
  ignored(input: Ignored, isStrict: boolean): boolean {
    const { kernel, caveat, failRun } = this.#options;
    if (kernel.current === undefined) return false;
    if (isStrict) {
      const error = strictError(input);
      this.#badInput = error.message;
      failRun(error.message);
      throw error;
    }
    caveat(input);
    return true;
  }

  /** A program has ended itself. Returns false if it starts again. */
  exited(process: Process, machine: Machine, code: number): boolean {
    const staysDown = this.#options.hosts.exited(process, machine, code);
    if (code === 0) return staysDown;
    const why = `exit code ${code}, after printing ${JSON.stringify(machine.logs.at(-1) ?? '')}`;
    if (!process.stopping) this.#options.ledger?.failed(process, why);
    if (!staysDown) this.#restarts(process, why);
    else if (!process.stopping) this.#options.caveat(failedExit(process.node));
    return staysDown;
  }

  #restarts(process: Process, why: string): void {
    const { plan, caveat, failRun } = this.#options;
    if (!plan.hasFired) caveat(restarted(process.node));
    const reason = plan.actsOn('disk') ? undefined : this.#failedStarts.add(process, why);
    if (reason !== undefined) failRun(reason);
  }
}
