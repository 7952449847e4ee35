/** What a thread does for one order of the search. */
import type { RaceStep } from '../report/races-report.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Case } from '../../../src/core/run.js';
import type { Watching } from '../../../src/core/watching.js';
import type { Baseline } from '../../../src/races/observation.js';
import { isRacesScenario, type Observed } from '../../../src/races/scenario.js';
import { logOf } from '../../cases/case-file.js';
import { type Refusal, simulateCase } from '../../runs/simulate-case.js';
import { withSourceFiles } from '../../runs/source-frames.js';
import { beforeRetry, stepsOf } from '../steps.js';
import { answerOn, type ChannelAddress } from './warm-channel.js';

export interface Order {
  readonly run: Case;
  /** With these, the run is judged and recorded, as `replay` does it. */
  readonly baselines?: readonly Baseline[];
  /** Where the state of a recorded run is wrong. */
  readonly sources?: readonly string[];
  /** The steps end before the retry. */
  readonly hidesRetry?: boolean;
  /** With this, the run is warm: it goes on with the plans that it gets there. */
  readonly channel?: ChannelAddress;
  /** The run ends where its trial would begin, with the data and the requests. */
  readonly isExport?: true;
}

export interface Recorded extends Observed {
  /** Only with `baselines`. */
  readonly recording?: { readonly log: readonly string[]; readonly steps: readonly RaceStep[] };
}

export async function carryOut(
  { run, baselines, sources, hidesRetry, channel, isExport }: Order,
  catalogue: Catalogue,
  watching: Watching,
): Promise<Recorded | Refusal> {
  const scenario = catalogue.scenarios.find(isRacesScenario);
  if (scenario === undefined) return 'the file describes no races';
  if (isExport === true) return scenario.export(run, { ...watching, faults: catalogue.faults });
  if (baselines !== undefined) {
    scenario.assume(run, baselines);
    const recorded = await simulateCase(run, catalogue, { ...watching, record: true });
    if (typeof recorded === 'string') return recorded;
    const steps = stepsOf(hidesRetry === true ? beforeRetry(recorded.trace) : recorded.trace, sources);
    return { ...scenario.observedIn(recorded), recording: { log: logOf(recorded.trace), steps } };
  }

  const answering = channel && answerOn(channel);
  const observed = await scenario
    .observe(run, { ...watching, faults: catalogue.faults }, answering?.next)
    .finally(() => answering?.close());
  const { reason } = observed.run;
  return reason === undefined ? observed : { ...observed, run: { ...observed.run, reason: withSourceFiles(reason) } };
}
