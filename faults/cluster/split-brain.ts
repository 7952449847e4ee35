/**
 * The cluster splits into two halves, each with its own clients. The database is in one half or reachable from both, so that each half may
 * take the other for dead.
 */
import type { NodeId, Random } from '../../src/core/ports.js';
import type { Budget } from '../../src/core/seams.js';
import { judging } from '../../src/core/fault.js';
import { separated, checkGroups, type Groups, shrinkGroups } from '../partition-groups.js';
import { type Field, inOrder, LONG_EPISODE, allAddresses, databaseOf, parameters } from '../parameters.js';

function drawHalves(random: Random, budget: Budget): Groups {
  const halves: [NodeId[], NodeId[]] = [[], []];
  for (const kind of [budget.nodes, budget.clients ?? []]) {
    random.shuffle(kind).forEach((address, i) => void halves[i % 2 === 0 ? 0 : 1].push(address));
  }
  const side = random.int(3);
  if (side < 2) halves[side === 0 ? 0 : 1].push(...databaseOf(budget));
  return halves.map((half) => inOrder(allAddresses(budget), half));
}

const halves: Field<Groups> = { draw: drawHalves, shrink: shrinkGroups, check: checkGroups };

export const splitBrain = judging('packet', {
  id: 'cluster/split-brain',
  summary: 'The cluster splits into two halves, each with its own clients',
  needs: ['network', 'cluster'],
  effects: ['partition'],
  core: false,
  allowed: (budget) => budget.nodes.length > 1,
  ...parameters({ halves }, LONG_EPISODE),
  judge: (packet, params) => (separated(packet, params.halves) ? { kind: 'drop' } : undefined),
});
