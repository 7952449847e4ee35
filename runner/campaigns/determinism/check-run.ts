/** The determinism check of one run, for `run` and `replay`. */
import type { Seed } from '../../../src/core/run.js';
import { find } from '../../cases/catalogue.js';
import type { Project } from '../../cases/project.js';
import { draw } from '../../cases/draw.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { DeterminismCheck, type DeterminismCheckOptions, otherEnvironment } from './determinism-check.js';

/** Seeds that the second process runs first, so that state left behind by earlier runs shows. */
const SEEDS_BEFORE: readonly Seed[] = [1, 2];

export interface CheckedRun {
  /** The run, with the verdict `nondeterminism` when the second run differs. */
  readonly outcome: CaseOutcome;
  /** Describes the environment of the second run, when both were equal. */
  readonly equalIn?: string;
}

/** Repeats a finished run in another process. */
export async function checkRun(
  here: CaseOutcome,
  { catalogue, workers }: Pick<Project, 'catalogue' | 'workers'>,
  options: Omit<DeterminismCheckOptions, 'catalogueUrl'>,
): Promise<CheckedRun> {
  const { run } = here;
  const scenario = find('scenario', catalogue.scenarios, run.scenario);
  const check = new DeterminismCheck({ ...workers, ...options });
  try {
    await check.warmUp(SEEDS_BEFORE.map((seed) => draw(seed, scenario, { faults: catalogue.faults })));
    const found = await check.check(run.case, run);
    if (found.kind === 'equal') return { outcome: here, equalIn: otherEnvironment() };
    return { outcome: { ...here, run: { ...run, verdict: 'nondeterminism', reason: found.report } } };
  } finally {
    check.end();
  }
}
