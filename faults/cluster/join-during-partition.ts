/**
 * A server restarts while it reaches only some of the others. It joins with a partial view of the cluster, and the members that it cannot
 * reach do not see it join.
 */
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { setting, LONG_EPISODE, nodeNames, parameters } from '../parameters.js';

/** The server that joins, followed by those that it cannot reach. */
const cut = nodeNames((random, budget) => {
  const shuffled = random.shuffle(budget.nodes);
  return shuffled.slice(0, random.between(2, shuffled.length));
}, 2);

export const joinDuringPartition = judging('packet', {
  id: 'cluster/join-during-partition',
  summary: 'A server restarts and joins while it cannot reach some of the others',
  needs: ['network', 'process', 'cluster'],
  effects: ['partition', ...CRASH],
  core: false,
  allowed: (budget) => budget.nodes.length > 1 && budget.downMax > 0,
  ...parameters({ cut, downMicros: setting(1_000, 1_000_000) }, LONG_EPISODE),
  judge(packet, { cut: [joining = '', ...hidden] }) {
    const between = (a: string, b: string): boolean => a === joining && hidden.includes(b);
    return between(packet.from, packet.to) || between(packet.to, packet.from) ? { kind: 'drop' } : undefined;
  },
  strike(world, { cut: [joining = ''], downMicros, durationMicros }) {
    const killed = world.kill(joining, 'cluster/join-during-partition');
    const join = (): void => void (killed && !world.isUp(joining) && world.restart(joining));
    world.after(Math.min(downMicros, Math.floor(durationMicros / 4)), join);
    return join;
  },
});
