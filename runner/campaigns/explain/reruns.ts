/** Contract of this directory: a failure is explained by running its case again with one thing changed, within a budget of work. */
import type { HeldLink } from '../../../src/core/hosts.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { Redraw } from '../../../src/sim/simulate-options.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { WORK_PER_SECOND, WorkBudget } from '../../runs/work.js';

export interface Variation {
  /** Labels of faults that do nothing. */
  readonly disabled?: readonly string[];
  readonly heldLinks?: readonly HeldLink[];
  readonly redraw?: Redraw;
}

export interface Rerun {
  readonly verdict: CaseVerdict;
  /** Empty unless it was recorded. */
  readonly trace: readonly TraceEvent[];
  /** Whether any fault fired. Absent if the run did not complete. */
  readonly hasFired?: boolean;
}

export type Rerunner = (variation: Variation, isRecorded: boolean) => Promise<Rerun>;

const EXPLAINING_WORK = 8 * WORK_PER_SECOND;

/** A recorded run takes about so many times as long as another. */
const RECORDING_FACTOR = 2;

/** Runs variations one after the other, each once, while the next is likely to end within the budget. */
export class Budgeted {
  /** Whether a run was left out. */
  hasRunOut = false;
  readonly #rerun: Rerunner;
  readonly #budget: WorkBudget;
  readonly #verdicts = new Map<string, CaseVerdict>();
  /** Of the latest run. */
  #work = 0;

  constructor(rerun: Rerunner, work = EXPLAINING_WORK) {
    this.#rerun = rerun;
    this.#budget = new WorkBudget(work);
  }

  /** Undefined if the budget does not cover it and one recorded run. */
  async verdict(variation: Variation): Promise<CaseVerdict | undefined> {
    const key = JSON.stringify(variation);
    const known = this.#verdicts.get(key);
    if (known !== undefined) return known;
    if (!this.affords(1 + RECORDING_FACTOR)) return void (this.hasRunOut = true);
    const { verdict } = await this.#rerun(variation, false);
    this.#budget.spend(verdict.work);
    this.#work = verdict.work ?? 0;
    this.#verdicts.set(key, verdict);
    return verdict;
  }

  /** The variations that have been seen to pass, in the order in which they ran. */
  passing(): readonly Variation[] {
    return [...this.#verdicts].filter(([, { verdict }]) => verdict === 'pass').map(([key]) => JSON.parse(key) as Variation);
  }

  /** `verdict` has kept the budget for it. */
  async trace(variation: Variation): Promise<readonly TraceEvent[]> {
    return (await this.#rerun(variation, true)).trace;
  }

  /** Whether so many more runs are likely to end within the budget. */
  affords(runs: number): boolean {
    return this.#budget.affords(runs * this.#work);
  }
}
