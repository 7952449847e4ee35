/**
 * Nodes are permanently replaced by nodes with new names, as deployments with generated names do: one after the other in an upgrade, or all at
 * once after they were lost. The new nodes must become the cluster, and the actors of the old ones must answer again.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { act, preset } from '../composed/preset.js';
import { replacements } from '../composed/troubles/operators.js';
import { notebooks } from '../composed/workloads/notebooks.js';
import { goalsOf, memberGoals, seen } from '../shared/builders/coverage-goals.js';
import { KELPIE_KNOBS } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';

export const replacedNodes: Scenario = preset({
  id: 'replaced-nodes',
  summary: 'Nodes are permanently replaced by nodes with new names, one by one or all at once',
  sometimes: {
    'cluster taken over from members that are gone': seen('primary.takeover'),
    'record of a node that is gone removed': seen('node.forget'),
    ...goalsOf(memberGoals, 'member left in order', 'node let in by a member'),
  },
  offers: ['network', 'schedule', 'database'],
  chaosMicros: [10 * SECOND, 15 * SECOND, 20 * SECOND],
  knobs: { ...KELPIE_KNOBS, goneNodesKept: { min: 0, max: 3, normal: 1 } },
  nodes: [1, 2, 3],
  memberships: ['first-seeds'],
  workloads: [notebooks],
  invariants: allInvariantsExcept('conservation'),
  drawSteps: (random, _nodes, chaosMicros) =>
    Array.from({ length: random.between(1, 2) }, () =>
      act(replacements, random.int(chaosMicros), { place: 'all', how: random.pick(['stop', 'crash'] as const), overlapMicros: 0 }),
    ),
});
