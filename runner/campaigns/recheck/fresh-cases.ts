/** A shrunk case has just enough work for its bug, so after an edit whole seeds often find that sooner than its neighbours do. */
import type { Case } from '../../../src/core/run.js';
import { isOfSimulation } from '../../../src/core/scenario-mode.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { type DrawableScenario, draw, type DrawOptions } from '../../cases/draw.js';

const SEEDS = 30;

/**
 * Seeds with new workloads. They have only the kinds of fault that the saved case has, like the failures of its group. A simulation gets
 * none, since the seeds of its nearby cases already vary its work.
 */
export function* freshCases(saved: Case, scenario: DrawableScenario, faults: DrawOptions['faults']): Generator<Case> {
  if (isOfSimulation(saved)) return;
  const only = [...new Set(saved.faults.map(({ id }) => id))];
  const options = { faults, only, profile: saved.profile, ...(saved.bug !== undefined && { bug: saved.bug }) };
  try {
    for (let seed = 0; seed < SEEDS; seed++) {
      const { rollout, ...fresh } = draw(seed, scenario, options);
      yield saved.rollout === undefined || rollout === undefined ? fresh : { ...fresh, rollout };
    }
  } catch (error) {
    // A case that was written by hand may have a fault that no seed generates.
    if (!(error instanceof UsageError)) throw error;
  }
}
