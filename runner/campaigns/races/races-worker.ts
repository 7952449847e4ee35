/** Thread of `races`: plays one plan for each order. */
import type { RaceStep } from '../../../reports/races-report.js';
import type { Case, Run } from '../../../src/core/run.js';
import type { Baseline } from '../../../src/races/judge/judge.js';
import { isRacesScenario, type Observed } from '../../../src/races/scenario.js';
import { keepStandIns } from '../../../src/sim/guard.js';
import { logOf } from '../../cases/case-file.js';
import type { BatchProgressBuffers } from '../../runs/batch-progress.js';
import { keepAlive, startOrder } from '../../runs/pool-thread.js';
import { loadCatalogue, progressReporter, type Refusal, simulateCase } from '../../runs/simulate-case.js';
import { withSourceFiles } from '../../runs/source-frames.js';
import { stepsOf } from './steps.js';

export interface RacesOrder {
  readonly run: Case;
  /** With these, the run is judged and recorded, as `replay` does it. */
  readonly baselines?: readonly Baseline[];
  /** Where the state of a recorded run is wrong. */
  readonly sources?: readonly string[];
  readonly batchProgress: BatchProgressBuffers;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export interface Recorded {
  readonly run: Run;
  readonly log: readonly string[];
  readonly steps: readonly RaceStep[];
}

export default async function runOrder({
  run,
  baselines,
  sources,
  batchProgress: buffers,
  catalogueUrl,
}: RacesOrder): Promise<Observed | Recorded | Refusal> {
  const batchProgress = startOrder(buffers);
  const catalogue = await loadCatalogue(catalogueUrl);
  if (typeof catalogue === 'string') return catalogue;
  const scenario = catalogue.scenarios.find(isRacesScenario);
  if (scenario === undefined) return 'the file describes no races';
  keepStandIns();
  batchProgress.begin(0);
  const watching = { onProgress: progressReporter(batchProgress.progress), keepAlive };
  if (baselines === undefined) {
    const observed = await scenario.observe(run, { ...watching, faults: catalogue.faults });
    const { reason } = observed.run;
    return reason === undefined ? observed : { ...observed, run: { ...observed.run, reason: withSourceFiles(reason) } };
  }
  scenario.assume(run, baselines);
  const recorded = await simulateCase(run, catalogue, { ...watching, record: true });
  return typeof recorded === 'string'
    ? recorded
    : { run: recorded.run, log: logOf(recorded.trace), steps: stepsOf(recorded.trace, sources) };
}
