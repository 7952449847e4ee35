/** Runs a sweep on worker threads, with a watchdog for each trial. */
import { verdictOf } from '../../runs/case-verdict.js';
import { runCase } from '../../runs/run-case.js';
import type { Refusal } from '../../runs/simulate-case.js';
import { WatchedPool, type WatchedPoolOptions } from '../../runs/watched-pool.js';
import type { Observed, Sweep, SweepOptions, SweepReport, Trial } from './crash-points.js';
import { sweepCrashPoints } from './sweep.js';
import type { TrialOrder } from './trial-worker.js';

const WORKER = new URL('trial-worker.js', import.meta.url);
/** Results are taken in order, so workers need trials to go on with while an earlier one is slow. */
const TRIALS_PER_WORKER = 4;

export interface WorkerSweepOptions extends WatchedPoolOptions, Pick<SweepOptions, 'onRun'> {
  /** The module that exports the catalogue. */
  readonly catalogueUrl: URL;
}

/** Rejects when the catalogue cannot run the case. */
export async function sweepOnWorkers(sweep: Sweep, options: WorkerSweepOptions): Promise<SweepReport> {
  const ended = new AbortController();
  const signal = options.signal === undefined ? ended.signal : AbortSignal.any([options.signal, ended.signal]);
  const pool = new WatchedPool({ ...options, signal });
  const observe = async (trial: Trial): Promise<Observed> => {
    const attempt = await pool.run<TrialOrder, Observed | Refusal>(WORKER, { trial, catalogueUrl: options.catalogueUrl.href });
    if (attempt.kind === 'answered') {
      if (typeof attempt.answer === 'string') throw new Error(attempt.answer);
      return attempt.answer;
    }
    // A new thread shows why the case has ended the previous one.
    const { run } = await runCase(trial.run, { ...options, signal });
    return {
      verdict: verdictOf(run),
      fault: 'applied',
      unsynced: { writes: 0, names: 0 },
      steps: [],
      otherHosts: [],
      stepsOutsideChaos: 0,
      outlastsChaos: false,
      timeouts: [],
      caveats: run.caveats ?? [],
    };
  };
  try {
    return await sweepCrashPoints(sweep, { ...options, observe, concurrency: TRIALS_PER_WORKER * options.workers });
  } finally {
    ended.abort();
    await pool.end();
  }
}
