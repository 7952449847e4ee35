/** Many actors that start at once share their transactions, so they take hardly longer than a few. */
import { Probe, type ProbeDesign, Tally } from '../../../src/checkers/fitness/probe.js';
import type { Figures } from '../../../src/core/measurement.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { nodesInService } from '../operators/fleet.js';
import { callMeter } from './meter.js';

const FEW = 3;
const MANY = 20;
const STARTS: ProbeDesign = { name: 'the start of new actors', roundsBefore: 1, margins: { micros: 10_000 }, recoveryMicros: 2 * SECOND };

export async function measureCrowd(context: ClientContext, stage: Stage): Promise<void> {
  const [node = ''] = nodesInService(stage);
  let started = 0;
  const start = async (length: number): Promise<Figures> => {
    const tally = new Tally(context.platform.clock);
    await Promise.all(Array.from({ length }, () => callMeter(context, tally, { id: `new-${++started}`, node, operation: 'get' })));
    return { ...tally.figures(), micros: tally.longestMicros };
  };
  const probe = new Probe(STARTS, stage);
  await probe.measureBefore(() => start(FEW));
  await probe.measureAgain(context.platform, () => start(MANY), `for ${MANY} at once instead of ${FEW}`);
}
