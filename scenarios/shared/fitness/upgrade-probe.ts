/** Measures calls to actors whose version a rollout raises: on the previous version, and again afterwards, when the cluster may still be mixed. */
import { ALL_SUCCEED } from '../../../src/checkers/fitness/comparison.js';
import { Probe, type ProbeDesign, Tally } from '../../../src/checkers/fitness/probe.js';
import { Attached } from '../../../src/core/attached.js';
import type { Hosts } from '../../../src/core/hosts.js';
import type { Figures } from '../../../src/core/measurement.js';
import type { Clock, Micros, NodeId } from '../../../src/core/ports.js';
import { serverIds, type Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import type { ActorType } from '../../../src/kelpie/actor/actor.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { callMeter, meterType } from './meter.js';

const IDLE_MICROS: Micros = 50_000;
const DEADLINE_MICROS: Micros = 10 * SECOND;

/** The margin is for a release that is under way, and for the forward to a node with newer code. */
const DESIGN: ProbeDesign = {
  name: 'a write to an idle actor through each node',
  roundsBefore: 1,
  margins: { micros: 50_000, ...ALL_SUCCEED },
  recoveryMicros: 10 * SECOND,
};

/** It is soon idle, so that each call places it again. */
export const versionedMeter = (clock: Clock, version: number): ActorType => ({
  ...meterType(clock),
  idleMicros: IDLE_MICROS,
  version,
  migrate: (state) => state,
});

async function round(context: ClientContext, nodes: readonly NodeId[]): Promise<Figures> {
  const { clock } = context.platform;
  const tally = new Tally(clock);
  for (const node of nodes) {
    await callMeter(context, tally, { id: 'upgraded', node, operation: 'add', deadlineMicros: DEADLINE_MICROS });
    await clock.sleep(3 * IDLE_MICROS);
  }
  return { ...tally.figures(), micros: tally.longestMicros };
}

const probes = new Attached<Hosts, Probe>();

export function measureBeforeRollout(context: ClientContext, stage: Stage): Promise<void> {
  const probe = new Probe(DESIGN, stage);
  probes.set(stage.hosts, probe);
  return probe.measureBefore(() => round(context, serverIds(stage.workload)));
}

export async function measureAfterRollout(context: ClientContext, { hosts, workload, rollout }: Stage): Promise<void> {
  const isMixed = rollout?.isUpgraded() !== true;
  const again = (): Promise<Figures> => round(context, serverIds(workload));
  // Newer code should have written the state, which older code then refuses.
  if (isMixed) await again();
  await probes.get(hosts)?.measureAgain(context.platform, again, isMixed ? 'in a mixed cluster' : 'after the upgrade');
}
