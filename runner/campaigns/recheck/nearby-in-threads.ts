/** The search of `replay`, whose runs have a thread of their own. */
import { isServerError } from '../../../src/core/real-servers.js';
import type { CaseFile } from '../../cases/case.js';
import { find } from '../../cases/catalogue.js';
import type { Project } from '../../cases/project.js';
import { CasePool } from '../../runs/case-pool.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { startBusyClock } from '../../runs/run-limit.js';
import type { Refusal } from '../../runs/simulate-case.js';
import { WatchedPool } from '../../runs/watched-pool.js';
import type { Observed } from '../crash-points/crash-points.js';
import type { TrialOrder } from '../crash-points/trial-worker.js';
import { searchNearby } from './nearby-search.js';
import { RECHECK_MS_MAX, type Recheck, type RecheckWatching } from './recheck.js';

const STEPS_WORKER = new URL('../crash-points/trial-worker.js', import.meta.url);

const UNTRIED: CaseVerdict = { verdict: 'unknown', invariant: null, signature: '', traceHash: '', events: 0, effects: '' };

export async function searchInThreads(
  file: CaseFile,
  { catalogue, workers }: Project,
  { signal, onRun, budgetMs }: RecheckWatching,
): Promise<Recheck> {
  const { catalogueUrl } = workers;
  const threads = new WatchedPool({ ...workers, workers: 1, signal });
  const pool = new CasePool({ workers: 1, pool: threads, catalogueUrl, onRun });
  const begunMs = performance.now();
  const msLeft = budgetMs === undefined ? startBusyClock(RECHECK_MS_MAX) : (): number => budgetMs - (performance.now() - begunMs);
  try {
    return await searchNearby(file, {
      faults: catalogue.faults,
      scenario: find('scenario', catalogue.scenarios, file.case.scenario),
      async rerun(run) {
        if (msLeft() <= 0) return { verdict: UNTRIED, trace: [], limited: 'time' };
        const rerun = await pool.rerunner(run)({}, false, { work: Number.POSITIVE_INFINITY, busyMs: msLeft() });
        // Only a new thread shows why a run has ended its own.
        return rerun.verdict.work === undefined ? { ...rerun, verdict: { ...(await pool.judge(run)), work: undefined } } : rerun;
      },
      async stepsOf(trial) {
        const attempt = await threads.run<TrialOrder, Observed | Refusal>(STEPS_WORKER, { trial, catalogueUrl: catalogueUrl.href });
        return attempt.kind === 'answered' && typeof attempt.answer !== 'string' ? attempt.answer.steps : [];
      },
    });
  } catch (error) {
    if (!isServerError(error)) throw error;
    return { tried: `other schedules need a real server: ${error.message}`, runs: 0, otherFailures: [] };
  } finally {
    await threads.end();
  }
}
