/** Servers leave gracefully and join again, one after the other, until the episode ends. */
import type { NodeId } from '../../src/core/ports.js';
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { LONG_EPISODE, setting, parameters, servers } from '../parameters.js';

export const membershipChurn = striking({
  id: 'cluster/membership-churn',
  summary: 'Servers leave and join again, one after the other',
  needs: ['process', 'cluster'],
  effects: SHUTDOWN,
  disturbs: ['processes', 'network'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(), awayMicros: setting(10_000, 3_000_000), restMicros: setting(10_000, 3_000_000) }, LONG_EPISODE),
  strike(world, params) {
    let away: NodeId | undefined;
    const join = (): void => {
      if (away !== undefined) world.restart(away);
      away = undefined;
    };
    const leave = (turn: number): void => {
      const node = params.nodes[turn % params.nodes.length];
      if (node !== undefined && world.stop(node)) away = node;
      world.after(params.awayMicros, () => {
        join();
        world.after(params.restMicros, () => leave(turn + 1));
      });
    };
    leave(0);
    return join;
  },
});
