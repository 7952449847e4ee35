/** So many servers lose contact with each other that no majority is left. Clients and the database still reach all of them. */
import { judging } from '../../src/core/fault.js';
import { inOrder, nodeNames, parameters } from '../parameters.js';

/** So many servers that the remaining ones are no majority, even together with one of these. */
const lost = nodeNames((random, budget) => {
  const least = Math.ceil(budget.nodes.length / 2) + 1;
  return inOrder(
    budget.nodes,
    random.shuffle(budget.nodes).slice(0, random.between(Math.min(least, budget.nodes.length), budget.nodes.length)),
  );
}, 2);

export const quorumLoss = judging('packet', {
  id: 'cluster/quorum-loss',
  summary: 'So many servers cannot reach each other that there is no majority',
  needs: ['network', 'cluster'],
  effects: ['partition'],
  core: false,
  allowed: (budget) => budget.nodes.length > 1,
  ...parameters({ lost }),
  judge(packet, params) {
    const { from, to } = packet;
    return from !== to && params.lost.includes(from) && params.lost.includes(to) ? { kind: 'drop' } : undefined;
  },
});
