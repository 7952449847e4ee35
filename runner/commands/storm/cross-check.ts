/** `storm --tlc`: has TLC check a sample of the runs against the specs that it has not followed in all, and shows its progress. */
import type { SpecCrossCheck, StormCrossCheck } from '../../../reports/cross-check.js';
import { progressView } from '../../campaigns/storm/progress-view.js';
import { CasePool } from '../../runs/case-pool.js';
import type { WatchedPool } from '../../runs/watched-pool.js';
import type { Begun } from './begin.js';

/** Undefined without `--tlc`. */
export async function crossCheckIfAsked(storm: Begun, threads: WatchedPool): Promise<StormCrossCheck | undefined> {
  const { args, plan, project, gathered, checker, workers, signal } = storm;
  if (checker === undefined) return undefined;
  const { crossCheckStorm } = await import('../../spec-checking/cross-check/of-storm.js');
  const { sample } = gathered.tally;
  const total = sample.chosen().flatMap(({ modules }) => modules).length;
  const view = progressView(total, 0, process.stderr, args.json, 'checks by TLC');
  const done: SpecCrossCheck[] = [];
  const onChecked = (check: SpecCrossCheck): void => {
    done.push(check);
    view.update(done.length, done.filter(({ result }) => result !== 'confirmed').length);
  };
  // The loss of a queue has ended the storm's threads.
  const pool = new CasePool({ ...project.workers, workers, signal, ...(storm.ends.aborted ? {} : { pool: threads }) });
  try {
    return await crossCheckStorm(checker, { plan, project, sample, followed: gathered.tally.followed.figures(), pool, onChecked, signal });
  } finally {
    view.end();
    await pool.end();
  }
}
