/** The contract by which searches run a case again with one thing changed, on a `CasePool` or in a test's thread, and a budget for that. */
import type { HeldLink } from '../../src/core/hosts.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Redraw, Simulated } from '../../src/sim/simulate-options.js';
import type { CaseVerdict } from './case-verdict.js';
import type { Moment } from './horizon.js';
import { type Limited, type RunLimit, startBusyClock } from './run-limit.js';
import { WORK_PER_SECOND, WorkBudget } from './work.js';

export interface Variation {
  /** Labels or ids of faults that do nothing, `SIDE_EFFECTS` that all faults lack, and what the run leaves out: `PLANNED_NEEDS`, or `current-version`. */
  readonly disabled?: readonly string[];
  readonly heldLinks?: readonly HeldLink[];
  readonly redraw?: Redraw;
  /** Ends the run soon after this moment of another one. */
  readonly soonAfter?: Moment | undefined;
  /** The other invariants and the specs may be left out, which saves much of the time. */
  readonly onlyCheck?: string | undefined;
}

export interface Rerun {
  readonly verdict: CaseVerdict;
  /** Empty unless it was recorded. */
  readonly trace: readonly TraceEvent[];
  /** Whether any fault fired. Absent if the run did not complete. */
  readonly hasFired?: boolean;
  /** See `Simulated.firedAt`. */
  readonly firedAt?: Simulated['firedAt'] | undefined;
  /** How many statements its databases served. */
  readonly statements?: number;
  /** The limit that ended it. Its verdict says nothing then. */
  readonly limited?: Limited | undefined;
}

export type Rerunner = (variation: Variation, isRecorded?: boolean, limit?: RunLimit) => Promise<Rerun>;

const EXPLAINING_WORK = 8 * WORK_PER_SECOND;
/** For programs that compute much more than their work shows, and for very slow machines. */
export const EXPLAINING_MS_MAX = 20_000;

/** A recorded run takes about so many times as long as another. */
const RECORDING_FACTOR = 2;

/** Runs variations one after the other, each once, while the next is likely to end within the budget. It ends one that does not. */
export class Budgeted {
  /** Why a run was left out or ended. Undefined if none was. */
  ranOutOf: Limited | undefined;
  readonly #rerun: Rerunner;
  readonly #budget: WorkBudget;
  readonly #msLeft: () => number;
  readonly #workMax: number;
  readonly #verdicts = new Map<string, CaseVerdict>();
  readonly #firedAt = new Map<string, Rerun['firedAt']>();
  /** Of the latest run. */
  #work = 0;
  #turn: Promise<CaseVerdict | undefined> = Promise.resolve(undefined);

  constructor(rerun: Rerunner, work = EXPLAINING_WORK, busyMs = EXPLAINING_MS_MAX) {
    this.#rerun = rerun;
    this.#budget = new WorkBudget(work);
    this.#msLeft = startBusyClock(busyMs);
    this.#workMax = work;
  }

  /** For a further search: as much work again, within the time that is left. It knows the runs so far. */
  renewed(): Budgeted {
    const next = new Budgeted(this.#rerun, this.#workMax, this.#msLeft());
    for (const [key, verdict] of this.#verdicts) next.#verdicts.set(key, verdict);
    for (const [key, firedAt] of this.#firedAt) next.#firedAt.set(key, firedAt);
    return next;
  }

  /** Undefined if the budget does not cover so many runs; by default, this one and a recorded one. */
  verdict(variation: Variation, runs = 1 + RECORDING_FACTOR): Promise<CaseVerdict | undefined> {
    return (this.#turn = this.#turn.then(() => this.#verdictNow(variation, runs)));
  }

  async #verdictNow(variation: Variation, runs: number): Promise<CaseVerdict | undefined> {
    const key = JSON.stringify(variation);
    const known = this.#verdicts.get(key);
    if (known !== undefined) return known;
    if (!this.affords(runs)) return void (this.ranOutOf ??= 'work');
    const { verdict, firedAt } = (await this.#limited(variation, false, this.#budget.left)) ?? {};
    this.#firedAt.set(key, firedAt);
    this.#budget.spend(verdict?.work);
    if (verdict === undefined) return undefined;
    this.#work = verdict.work ?? 0;
    this.#verdicts.set(key, verdict);
    return verdict;
  }

  /** Runs the variation, unless it has run. Undefined if the budget does not cover that. */
  async firedAt(variation: Variation): Promise<Rerun['firedAt']> {
    return (await this.verdict(variation, 1)) && (this.#firedAt.get(JSON.stringify(variation)) ?? {});
  }

  /** The variations that have been seen to pass, in the order in which they ran. */
  passing(): readonly Variation[] {
    return [...this.#verdicts].filter(([, { verdict }]) => verdict === 'pass').map(([key]) => JSON.parse(key) as Variation);
  }

  /** `verdict` has kept the work for it. Undefined if the time runs out. */
  async trace(variation: Variation): Promise<readonly TraceEvent[] | undefined> {
    return (await this.#limited(variation, true, Number.POSITIVE_INFINITY))?.trace;
  }

  /** Whether so many more runs are likely to end within the budget of work. */
  affords(runs: number): boolean {
    return this.#budget.affords(runs * this.#work);
  }

  async #limited(variation: Variation, isRecorded: boolean, work: number): Promise<Rerun | undefined> {
    const busyMs = this.#msLeft();
    if (busyMs <= 0) return void (this.ranOutOf = 'time');
    const rerun = await this.#rerun(variation, isRecorded, { work, busyMs });
    return rerun.limited === undefined ? rerun : void (this.ranOutOf = rerun.limited);
  }
}
