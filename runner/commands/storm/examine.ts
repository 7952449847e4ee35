/** The reruns after the last seed of a storm: which faults its failures need, and whether each fault has had an effect. */
import { needsFaultEffects } from '../../../reports/storm-report.js';
import { counted } from '../../../reports/text.js';
import { UsageError } from '../../../src/core/usage-error.js';
import type { Examination } from '../../campaigns/storm/causes/causes.js';
import { closingReruns } from '../../campaigns/storm/closing-reruns.js';
import type { EffectCheck } from '../../campaigns/storm/fault-effects.js';
import type { Store } from '../../campaigns/storm/store.js';
import type { Tally } from '../../campaigns/storm/tally.js';
import { ProgressLines } from '../../output/progress-lines.js';
import { CasePool } from '../../runs/case-pool.js';
import type { WatchedPool } from '../../runs/watched-pool.js';
import type { Begun } from './begin.js';
import type { Ran } from './seeds.js';

export interface Examined extends Ran {
  readonly faultEffects?: readonly EffectCheck[] | undefined;
}

export async function examineIfNeeded(ran: Ran, storm: Begun, pool: WatchedPool): Promise<Examined> {
  const { args, plan, project, acceptance, rerunsMax, workers, store, signal, ends } = storm;
  const { catalogue } = project;
  const { tally } = storm.gathered;
  const checksEffects = ran.stopped === undefined && needsFaultEffects(tally.coverage(plan, catalogue));
  if (ran.unwritten !== undefined || (!checksEffects && tally.failed === 0)) return ran;
  let runs = 0;
  const cases = new CasePool({ ...project.workers, pool, workers, signal: ends, onRun: () => void runs++ });
  // Machines that stop early have different results, so each examines those that it knows.
  const shared = ran.stopped === undefined ? storm.shared : undefined;
  const progress = new ProgressLines(args.json);
  const work =
    tally.failed > 0 && rerunsMax !== 0
      ? 'finding the faults that failures need, which --reruns 0 leaves out'
      : 'checking that each fault has an effect';
  progress.doing(() => `${work}: ${counted(runs, 'run')} so far`);
  const { examination, faultEffects } = await closingReruns(tally, {
    plan,
    catalogue,
    acceptance,
    pool: cases,
    rerunsMax,
    checksEffects,
    signal: ends,
    shared,
  }).finally(() => progress.end());
  const isCutShort = checksEffects && faultEffects === undefined && ends.aborted;
  const cause = signal.aborted ? 'interrupted' : storm.budget.signal.aborted ? 'budget' : 'queue-lost';
  return { ...ran, stopped: isCutShort ? cause : ran.stopped, faultEffects, unwritten: keepExamination(examination, tally, store) };
}

/** Returns the error of a full disk, which must not hide the failures. */
function keepExamination(examination: Examination | undefined, tally: Tally, store: Store | undefined): UsageError | undefined {
  if (examination === undefined) return undefined;
  tally.failures.addExamination(examination);
  try {
    store?.append([], [], examination);
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}
