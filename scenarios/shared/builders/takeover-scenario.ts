/**
 * Makes a scenario in which actors are called without a break through every node, on a steady network. So an owner is at work whenever its
 * main faults make it lose an actor, and another node wants that actor at once.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import type { Workload } from '../../../src/core/run.js';
import { drawOperations, evenMoments } from '../workloads/draw-operations.js';
import type { NotebookOperation } from '../workloads/notebook-client.js';
import { STEADY_NETWORK } from './busy-scenario.js';
import type { KelpieKnobs } from './kelpie-system.js';
import { type NotebookScenarioOptions, notebookScenario } from './notebook-scenario.js';

const CLIENTS = 8;
const OPERATION_EVERY_MICROS: Micros = 150_000;
const OPERATIONS_MAX = 200;

/** Another node takes over well within the five seconds for which the database accepts a commit of the former owner. */
export const SHORT_LEASES = {
  leaseMicros: { min: 1_300_000, max: 2 * SECOND, normal: 1_500_000 },
  leaseRenewMicros: { min: 300_000, max: 400_000, normal: 400_000 },
  forwardMicros: { min: 300_000, max: 700_000, normal: 400_000 },
} satisfies KelpieKnobs;

interface Design
  extends Required<Pick<Scenario, 'id' | 'summary' | 'sometimes' | 'offers' | 'mainFaults'>>,
    Pick<NotebookScenarioOptions<Workload>, 'program'> {
  readonly books: readonly [string, ...string[]];
  readonly knobs: KelpieKnobs;
}

export function takeoverScenario({ mainFaults, knobs, ...design }: Design): Scenario {
  const scenario = notebookScenario<Workload>({
    ...design,
    // Other faults would keep the next owner from taking over in time.
    faultFactor: 0.3,
    chaosMicros: [10 * SECOND],
    knobs: { idleMicros: { min: 10 * SECOND, max: 20 * SECOND, normal: 20 * SECOND }, ...knobs },
    targetActor: design.books[0],
    writtenInSetUp: true,
    draw(random, chaosMicros) {
      const moments = evenMoments(Math.min(Math.ceil(chaosMicros / OPERATION_EVERY_MICROS), OPERATIONS_MAX), chaosMicros);
      const operations = drawOperations(
        random,
        CLIENTS,
        moments,
        (own, slot): NotebookOperation => ({ ...slot, kind: own.chance(1, 3) ? 'read' : 'jot', book: own.pick(design.books) }),
      );
      return { nodes: 3, clients: CLIENTS, operations };
    },
  });
  return { ...scenario, mainFaults, network: STEADY_NETWORK };
}
