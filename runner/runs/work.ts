/**
 * The cost of runs, in a unit that is the same on every machine: one event. What repeats a failing run is bounded by work instead of time, so that
 * one seed gives one report.
 */
import type { Run } from '../../src/core/run.js';
import { searchReportsSoFar, STEPS_PER_REPORT } from '../../src/core/search-progress.js';
import { modulesSoFar } from '../../src/node/loader/module-count.js';
import { statementsSoFar } from '../../src/servers/statement-count.js';

/** About what a core does in a second. It only serves to choose budgets. */
export const WORK_PER_SECOND = 50_000;
const WORK_PER_RUN = 100;
const WORK_PER_MODULE = 10;
/** For a run that TLC follows. It takes a second to start, but many runs of a search have the same steps. */
const WORK_PER_TLC = WORK_PER_SECOND / 4;
export const WORK_PER_STATEMENT = 25;
/** About eight steps of a checker's search cost as much as an event. */
const WORK_PER_SEARCH_REPORT = STEPS_PER_REPORT / 8;
/** A program can compute for long without an event. This distant bound ends such a search. */
const WALL_MS_MAX = 600_000;

/** Call it before a run, and its result afterwards. No other run may use the thread in between. */
export function startMeasuring(): (run: Pick<Run, 'events'> & Partial<Pick<Run, 'spec'>>) => number {
  const besideEvents = (): number =>
    WORK_PER_MODULE * modulesSoFar() + WORK_PER_STATEMENT * statementsSoFar() + WORK_PER_SEARCH_REPORT * searchReportsSoFar();
  const before = besideEvents();
  return ({ events, spec = {} }) => {
    const followed = Object.values(spec).filter(({ tlc }) => tlc !== undefined && !tlc.isPath).length;
    return WORK_PER_RUN + events + besideEvents() - before + followed * WORK_PER_TLC;
  };
}

export class WorkBudget {
  #left: number;
  #firstSpentMs: number | undefined;

  constructor(work: number) {
    this.#left = work;
  }

  get left(): number {
    return this.#left;
  }

  get isSpent(): boolean {
    return !this.affords(1);
  }

  /** @param work undefined for a run that hung or took its thread down, which uses up the budget. */
  spend(work: number | undefined): void {
    this.#firstSpentMs ??= performance.now();
    this.#left = work === undefined ? -1 : this.#left - work;
  }

  affords(work: number): boolean {
    const isOverdue = this.#firstSpentMs !== undefined && performance.now() - this.#firstSpentMs > WALL_MS_MAX;
    return work <= this.#left && !isOverdue;
  }
}
