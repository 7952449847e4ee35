/** The probe that an operator runs after each step. It gets no time to recover, since nothing has failed. */
import { ALL_SUCCEED } from '../../../src/checkers/fitness/comparison.js';
import { Probe, type ProbeDesign, Tally } from '../../../src/checkers/fitness/probe.js';
import type { Figures } from '../../../src/core/measurement.js';
import type { NodeId, Platform } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { nodesInService } from '../operators/fleet.js';
import { numbered } from '../workloads/draw-operations.js';

/** The margin is for activations, and is shorter than any timeout of a node. */
const INSPECTION: ProbeDesign = {
  name: 'writes, and reads that see them',
  roundsBefore: 1,
  margins: { micros: SECOND, ...ALL_SUCCEED },
  recoveryMicros: 0,
};
const COUNTERS = numbered('inspected', 3);

/** Calls a counter through a node. Resolves to its value, or to undefined after an error. */
export type CounterCall = (node: NodeId, id: string, operation: 'add' | 'get') => Promise<number | undefined>;

/** Measures the cluster as it is now. Resolves to the function that measures it again, which does nothing in a run with faults. */
export async function beginInspections(platform: Platform, stage: Stage, call: CounterCall): Promise<(when: string) => Promise<void>> {
  if (stage.quietSinceMicros() !== 0) return () => Promise.resolve();
  const probe = new Probe(INSPECTION, stage);
  const round = async (): Promise<Figures> => {
    const tally = new Tally(platform.clock);
    const nodes = nodesInService(stage);
    const isSeenEverywhere = async (id: string, writer: NodeId): Promise<boolean> => {
      const written = await call(writer, id, 'add');
      for (const node of nodes) if (node !== writer && (await call(node, id, 'get')) !== written) return false;
      return written !== undefined;
    };
    await Promise.all(COUNTERS.map((id, at) => tally.count(() => isSeenEverywhere(id, nodes.at(-(at % nodes.length)) ?? ''), Boolean)));
    return { ...tally.figures(), micros: tally.longestMicros };
  };
  await probe.measureBefore(round);
  return (when) => probe.measureAgain(platform, round, when);
}
