/** Shrinks a failure within the budget of a report, so that the report can explain a small run. */
import type { Case, Run } from '../../../src/core/run.js';
import { type CaseVerdict, verdictOf } from '../../runs/case-verdict.js';
import { EXPLAINING_MS_MAX, type Rerunner } from '../../runs/reruns.js';
import { startBusyClock } from '../../runs/run-limit.js';
import { WORK_PER_SECOND, WorkBudget } from '../../runs/work.js';
import { OutOfTime } from '../shrink/deadline.js';
import { shrink } from '../shrink/shrink.js';
import type { ShrinkOptions, Shrunk } from '../shrink/shrinking.js';

const WORK = 8 * WORK_PER_SECOND;
const RUNS_MAX = 150;
/** With fewer runs of the original size, shrinking hardly ever removes anything. */
const RUNS_MIN = 4;
/** The rest is for explaining the result. */
export const SHRINKING_MS_MAX = 0.6 * EXPLAINING_MS_MAX;

export interface SmallerOptions extends Pick<ShrinkOptions, 'scenario' | 'faults'> {
  rerunner(run: Case): Rerunner;
  readonly record: ShrinkOptions['pool']['record'];
}

/**
 * Whether the case has parts to leave out, and the budget covers enough runs for that. Those of a failure to converge end early.
 * @param work what the run has cost
 */
export function mayShrink({ verdict, case: { faults, workload, calls } }: Run, work: number): boolean {
  const hasParts = faults.length + workload.operations.length > 0 || calls !== undefined;
  return hasParts && verdict !== 'pass' && verdict !== 'nondeterminism' && (verdict === 'liveness' || RUNS_MIN * work <= WORK);
}

/** Undefined if no operation, fault, node or client could be left out. */
export async function smallerCase(run: Run, options: SmallerOptions): Promise<Shrunk | undefined> {
  const { scenario, faults, record } = options;
  const msLeft = startBusyClock(SHRINKING_MS_MAX);
  const work = new WorkBudget(WORK);
  const judge = async (one: Case, ...rerun: Parameters<Rerunner>): Promise<CaseVerdict> => {
    if (msLeft() <= 0) throw new OutOfTime();
    const { verdict, limited } = await options.rerunner(one)(...rerun);
    // A run without a measure of its work has ended its thread.
    if (limited !== undefined || verdict.work === undefined) throw new OutOfTime();
    return verdict;
  };
  const shrunk = await shrink(run.case, verdictOf(run), {
    pool: {
      workers: 1,
      record,
      judgeCandidate: (one, soonAfter, onlyCheck) => judge(one, { soonAfter, onlyCheck }, false, { work: work.left, busyMs: msLeft() }),
    },
    async confirm(one) {
      const verdict = await judge(one, {});
      work.spend(verdict.work);
      return verdict;
    },
    scenario,
    faults,
    bounds: { runs: RUNS_MAX, work },
    keepsSeed: true,
  });
  return (['operations', 'faults', 'nodes', 'clients'] as const).some((size) => shrunk.to[size] < shrunk.from[size]) ? shrunk : undefined;
}
