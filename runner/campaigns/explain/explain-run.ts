/** Explains a recorded failure: the events that led there, which faults it needs, and on request when it became inevitable. */
import { availableParallelism } from 'node:os';
import { isServerError } from '../../../src/core/real-servers.js';
import type { Case, Run } from '../../../src/core/run.js';
import { isOfSimulation } from '../../../src/core/scenario-mode.js';
import { explain } from '../../../reports/explain.js';
import type { Explanation } from '../../../reports/explanation.js';
import { CasePool, type CasePoolOptions } from '../../runs/case-pool.js';
import { failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { WORK_PER_SECOND, WorkBudget } from '../../runs/work.js';
import type { Shrunk } from '../shrink/shrinking.js';
import { likelihoodOf } from '../likelihood/likelihood.js';
import { explainByReruns } from './explain-by-reruns.js';
import { type FaultImpacts, faultImpacts } from './necessity.js';
import { smallerCase, type SmallerOptions } from './smaller-case.js';
import { Budgeted, type Rerunner } from '../../runs/reruns.js';
import { versionsAlone } from './versions-alone.js';

const WHEN_WORK = 240 * WORK_PER_SECOND;
/** The story of a scenario hardly depends on its faults, so it gets less than a simulation. */
export const SCENARIO_WORK = 2 * WORK_PER_SECOND;

/** The budget of the flag `--when`. */
export const whenBudget = (isWanted: boolean): WorkBudget | undefined => (isWanted ? new WorkBudget(WHEN_WORK) : undefined);

export interface ExplainOptions {
  /** For finding out when the failure became inevitable. Without it, that is left out. */
  readonly when?: WorkBudget | undefined;
  /** Tries the run without each kind of fault, however long that takes. */
  readonly wantsEffects?: boolean;
  /** Leaves out `faultEffects`, which only JSON has, unless they are wanted. */
  readonly omitsEffects?: boolean;
  /** The labels of the faults that the failure may need; all when absent. */
  readonly onlyFaults?: readonly string[] | undefined;
  /** The CPU time that is left for explaining. */
  readonly busyMs?: number;
  readonly signal?: AbortSignal;
}

/** Runs the case many times on the threads of the pool. A run that hung or took its worker down is not repeated. */
export async function explainRun(outcome: CaseOutcome, pool: CasePool, options: ExplainOptions): Promise<Explanation> {
  const { when, signal } = options;
  const { run, trace, completed } = outcome;
  if (!completed || run.verdict === 'nondeterminism') return explain(run, trace);
  const rerun = pool.rerunner(run.case);
  const runs = new Budgeted(rerun, isOfSimulation(run.case) ? undefined : SCENARIO_WORK, options.busyMs);
  const shown = run.verdict === 'pass' ? explain(run, trace) : await explainByReruns(outcome, runs, options.onlyFaults);
  const impacts = await impactsOf(run, rerun, runs, options);
  const likelihood =
    when === undefined
      ? undefined
      : await likelihoodOf(run, trace, verdictOf(run), rerun, { work: when, ...(signal === undefined ? {} : { signal }) }, shown.events);
  const alone = await versionsAlone(run, rerun);
  return { ...shown, ...alone, ...(likelihood && { likelihood }), ...impacts };
}

function impactsOf(run: Run, rerun: Rerunner, runs: Budgeted, { wantsEffects, omitsEffects }: ExplainOptions): Promise<FaultImpacts> {
  const unbounded = (): Promise<FaultImpacts> => faultImpacts(run, async (disabled) => (await rerun({ disabled })).verdict);
  if (wantsEffects === true || run.faults.every(({ fired }) => fired === 0)) return unbounded();
  if (omitsEffects === true) return Promise.resolve({});
  // One run for each kind of fault is too slow for large programs.
  return isOfSimulation(run.case) ? impactsWithin(run, runs) : unbounded();
}

async function impactsWithin(run: Run, runs: Budgeted): Promise<FaultImpacts> {
  if (!runs.affords(run.faults.filter(({ fired }) => fired > 0).length + 2)) return {};
  return faultImpacts(run, (disabled) => runs.verdict({ disabled }, 1));
}

export interface SmallerRun {
  readonly shrunk: Shrunk;
  /** Recorded. */
  readonly outcome: CaseOutcome;
}

/** Records and explains the failure of one case, with threads of its own. */
export class Explainer {
  readonly #pool: CasePool;
  readonly #options: ExplainOptions;

  constructor(pool: Omit<CasePoolOptions, 'workers'>, options: Omit<ExplainOptions, 'signal'> = {}) {
    // Each thread would load and warm up the program, which takes longer than the few runs that follow.
    const isSerial = options.when === undefined && options.wantsEffects !== true;
    this.#pool = new CasePool(isSerial ? { ...pool, workers: 1 } : { ...pool, kept: undefined, workers: availableParallelism() });
    this.#options = { ...options, ...(pool.signal && { signal: pool.signal }) };
  }

  record(run: Case): Promise<CaseOutcome> {
    return this.#pool.record(run);
  }

  /** Undefined if the run does not complete. */
  tryToRecord(run: Case): Promise<CaseOutcome | undefined> {
    return this.#pool.tryToRecord(run);
  }

  /** Undefined if none is found, or if it does not fail again when it is recorded. */
  async smaller(run: Run, parts: Pick<SmallerOptions, 'scenario' | 'faults'>): Promise<SmallerRun | undefined> {
    const pool = this.#pool;
    const shrunk = await smallerCase(run, { ...parts, rerunner: (one) => pool.rerunner(one), record: (one) => pool.record(one) });
    const outcome = shrunk && (await pool.tryToRecord(shrunk.case));
    if (shrunk === undefined || outcome?.run.traceHash !== shrunk.verdict.traceHash) return undefined;
    return failsAlike(shrunk.verdict, verdictOf(outcome.run)) ? { shrunk, outcome } : undefined;
  }

  /** Like `explain`, and keeps the threads. */
  async explainOne(outcome: CaseOutcome, options: ExplainOptions = {}): Promise<Explanation> {
    try {
      return await explainRun(outcome, this.#pool, { ...this.#options, ...options });
    } catch (error) {
      // A case file has the answers of a real server only for its own run.
      if (isServerError(error)) return explain(outcome.run, outcome.trace);
      throw error;
    }
  }

  /** Call it last: it ends the threads. */
  explain(outcome: CaseOutcome): Promise<Explanation> {
    return this.explainOne(outcome).finally(() => this.end());
  }

  end(): Promise<void> {
    return this.#pool.end();
  }
}
