/**
 * A minority of the nodes dies under faults and never returns, while clients still know their names. Healing restarts the nodes that faults have
 * killed, so elsewhere a cluster may just wait for them. Here the others must serve, and again after they have all restarted.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { act, preset } from '../composed/preset.js';
import { lostNodes } from '../composed/troubles/operators.js';
import { notebooks } from '../composed/workloads/notebooks.js';
import { KELPIE_CHAOS_MICROS, KELPIE_KNOBS } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';

export const lostMinority: Scenario = preset({
  id: 'lost-minority',
  summary: 'A minority of the nodes dies and never returns, and the others serve before and after a restart',
  sometimes: {},
  offers: ['network', 'clock', 'schedule', 'database'],
  chaosMicros: KELPIE_CHAOS_MICROS,
  knobs: KELPIE_KNOBS,
  nodes: [3, 4, 5],
  memberships: [undefined, undefined, 'none'],
  workloads: [notebooks],
  invariants: allInvariantsExcept('conservation'),
  drawSteps: (random, nodes, chaosMicros) =>
    Array.from({ length: Math.floor((nodes - 1) / 2) }, () => act(lostNodes, random.int(chaosMicros), { place: random.int(nodes) })),
});
