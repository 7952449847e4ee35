/** After an edit, a kept case may pass although its bug is back. So a test searches around it, as `replay` does. */
import { faults } from '../../faults/index.js';
import type { Run } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { TrialWatch } from '../campaigns/crash-points/observe-trial.js';
import { searchNearby } from '../campaigns/recheck/nearby-search.js';
import type { CaseFile } from '../cases/case.js';
import { ChaosWatch } from '../runs/chaos-watch.js';
import { rerunHere, runHere } from './run-here.js';

/** Resolves to the run by which the test judges the case: its own, or a nearby one that fails. */
export async function searchAround(file: CaseFile, own: Run, scenario: Scenario, signal: AbortSignal | undefined): Promise<Run> {
  const { expected } = file;
  if (own.verdict !== 'pass' || expected.verdict === 'pass' || expected.verdict === 'nondeterminism') return own;
  const { failing } = await searchNearby(file, {
    faults,
    scenario,
    rerun(run) {
      signal?.throwIfAborted();
      return rerunHere(run, { scenario, faults });
    },
    async stepsOf(trial) {
      const watch = new TrialWatch(trial, new ChaosWatch(trial.run, scenario));
      await runHere(trial.run, { scenario, faults, listeners: [(event) => watch.event(event)], onStep: (step) => watch.step(step) });
      return watch.observed().steps;
    },
  });
  return failing === undefined ? own : (await runHere(failing, { scenario, faults })).run;
}
