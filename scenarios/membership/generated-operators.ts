/**
 * Any number of nodes die, some right after their admission, and only some come back soon. Faults keep a majority up and end after seconds, so
 * they seldom leave a cluster alone with such a loss until it must have reacted.
 */
import type { Micros, Random } from '../../src/core/ports.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { act, preset, type Step } from '../composed/preset.js';
import { closedClients } from '../composed/troubles/closed-clients.js';
import { interruptedChanges } from '../composed/troubles/interrupted-changes.js';
import { outages } from '../composed/troubles/operators.js';
import { notebooks } from '../composed/workloads/notebooks.js';
import { KELPIE_KNOBS } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';

/** Longer than a cluster may take to react to anything. */
const CALM_MICROS: Micros = 20 * SECOND;

const downFor = (downMicros: Micros): { downMicros: Micros; laterMicros: Micros } => ({
  downMicros,
  laterMicros: CALM_MICROS - downMicros,
});

function drawLoss(random: Random, nodes: number, atMicros: Micros): Step {
  const place = random.int(nodes);
  // An admission needs a majority that has failed the node.
  if (random.chance(1, 2)) return act(interruptedChanges, atMicros, { place, count: 1, how: 'crash', ...downFor(6 * SECOND) });
  const count = random.between(2, nodes);
  const early = random.pick([1, 1, count - 1, count]);
  return act(outages, atMicros, { place, count, early, ...downFor(random.pick([SECOND / 10, 5 * SECOND])) });
}

export const generatedOperators: Scenario = preset({
  id: 'generated-operators',
  summary: 'An operator kills any number of nodes, some right after their admission, and leaves the cluster alone with that',
  sometimes: {},
  offers: ['schedule'],
  chaosMicros: [45 * SECOND],
  knobs: { ...KELPIE_KNOBS, heartbeatMicros: { min: 500_000, max: 600_000, normal: 500_000 } },
  nodes: [3, 4],
  workloads: [notebooks],
  invariants: allInvariantsExcept('conservation'),
  drawSteps: (random, nodes, chaosMicros) => [
    ...[0, chaosMicros >> 1].map((atMicros) => drawLoss(random, nodes, atMicros)),
    act(closedClients, random.int(CALM_MICROS), { afterMicros: random.pick([1, SECOND / 10, 3 * SECOND]) }),
  ],
});
