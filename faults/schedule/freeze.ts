/**
 * A whole machine stands still, as in the migration of a virtual machine. Unlike `schedule/pause` it also holds back what the process is
 * sending, so it can come between a check and the message that relies on it. Seeds do not draw it: it is what happens to a host at a step.
 */
import { judgingPackets } from '../../src/core/fault.js';
import { downMax, parameters, servers } from '../parameters.js';

export const machineFreeze = judgingPackets('send', {
  id: 'schedule/freeze',
  summary: 'Servers and their outgoing messages are paused (scripted cases only)',
  needs: ['process', 'schedule'],
  effects: ['pause'],
  core: false,
  scripted: true,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }),
  judge: ({ from }, { nodes }) => (nodes.includes(from) ? { kind: 'hold' } : undefined),
  strike(world, { nodes }) {
    const paused = nodes.filter((node) => world.pause(node));
    return () => {
      for (const node of paused) world.resume(node);
    };
  },
});
