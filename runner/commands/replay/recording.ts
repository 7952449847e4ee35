/**
 * Records a saved failure before anything else. A report needs two runs that agree, in different threads, and each thread takes seconds to load
 * the program and start its servers. If the recording has the saved trace hash, the saved run is the other one.
 */
import { Explainer, whenBudget } from '../../campaigns/explain/explain-run.js';
import { judgeReplay } from '../../campaigns/recheck/replay.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { type Request, showFailure } from './request.js';

export interface Recording {
  readonly outcome: CaseOutcome;
  /** Whether it has the saved events and the saved failure. */
  readonly isAsSaved: boolean;
  /** Its thread has made the recording. Absent if the run passes. End it after use. */
  readonly explainer: Explainer | undefined;
}

export const explainerOf = ({ args, signal, before, early }: Request): Explainer =>
  new Explainer({ ...before.project.workers, signal, onRun: early.onRun }, { when: whenBudget(args.when), omitsEffects: !args.json });

/** Undefined for a seed, under a debugger, if no failure with a reliable trace hash was saved, and if the run does not complete. */
export async function recordSavedFailure(request: Request): Promise<Recording | undefined> {
  const { file, expected, run, commands } = request.before;
  const isRepeatable = expected.verdict !== 'pass' && expected.verdict !== 'nondeterminism' && expected.traceHash !== '';
  if (file === undefined || request.debugging !== undefined || !isRepeatable) return undefined;
  const explainer = explainerOf(request);
  let hasFailed = false;
  try {
    request.early.doing('running the saved case');
    const outcome = await explainer.tryToRecord(run);
    if (outcome === undefined) return undefined;
    showFailure(outcome, commands.reproduce, request);
    hasFailed = outcome.run.verdict !== 'pass';
    return {
      outcome,
      isAsSaved: judgeReplay(expected, outcome.run).outcome === 'reproduced',
      explainer: hasFailed ? explainer : undefined,
    };
  } finally {
    if (!hasFailed) await explainer.end();
  }
}
