/** Only a run knows the methods of its test, so it generates its calls itself. They become part of the case of its result. */
import type { CallPlan } from '../../core/call-plan.js';
import type { ProgramEvent } from '../../core/ports.js';
import type { Case } from '../../core/run.js';
import type { CallsStage } from '../../core/scenario.js';
import type { Kernel } from '../kernel/kernel.js';

export class KeptCalls implements CallsStage {
  readonly isFirstRun: boolean;
  readonly #kernel: Kernel;
  readonly #stored: ReadonlyMap<string, CallPlan>;
  readonly #planners = new Map<string, { plan(): CallPlan }>();

  constructor(kernel: Kernel, { calls = {} }: Case, isFirstRun: boolean) {
    this.#kernel = kernel;
    this.#stored = new Map(Object.entries(calls));
    this.isFirstRun = isFirstRun;
  }

  get isUsed(): boolean {
    return this.#planners.size > 0;
  }

  planOf(caller: string): CallPlan | undefined {
    return this.#stored.get(caller);
  }

  keep(caller: string, planner: { plan(): CallPlan }): void {
    this.#planners.set(caller, planner);
  }

  emit(event: ProgramEvent, shown?: () => string): void {
    this.#kernel.trace(this.#kernel.current, event, undefined, shown && (() => ({ shown: shown() })));
  }

  addTo(run: Case): Case {
    if (!this.isUsed) return run;
    return {
      ...run,
      calls: { ...run.calls, ...Object.fromEntries([...this.#planners].map(([caller, planner]) => [caller, planner.plan()])) },
    };
  }
}
