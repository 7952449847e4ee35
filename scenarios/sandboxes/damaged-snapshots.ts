/** The files of sandboxes are damaged on their way to the database. No damaged snapshot may be stored, since it would replace the only good one. */
import type { Scenario } from '../../src/core/scenario.js';
import { goalsOf, commitGoals } from '../shared/builders/coverage-goals.js';
import { sandboxScenario } from '../shared/builders/sandbox-scenario.js';
import { drawOperations, evenMoments, numbered } from '../shared/workloads/draw-operations.js';
import type { SandboxOperation } from '../shared/workloads/sandbox-client.js';

const BOXES = numbered('s', 2);

export const damagedSnapshots: Scenario = {
  ...sandboxScenario({
    id: 'damaged-snapshots',
    summary: 'The snapshots of most commands are damaged before they are stored',
    boxes: BOXES,
    sometimes: goalsOf(commitGoals, 'writes rolled back'),
    offers: ['sandbox'],
    faultFactor: 0.5,
    chaosMicros: [6_000_000, 8_000_000],
    draw(random, chaosMicros) {
      const moments = evenMoments(random.fork('sizes').between(16, 24), chaosMicros);
      const operations = drawOperations(
        random,
        2,
        moments,
        (own, slot): SandboxOperation => ({ ...slot, box: own.pick(BOXES), kind: 'append', wasm: own.chance(1, 2) }),
      );
      return { nodes: 1, clients: 2, pool: { max: 2 }, operations };
    },
  }),
  aimsAt: ['sandbox'],
  mainFaults: { 'sandbox/snapshot-corrupt': 3 },
};
