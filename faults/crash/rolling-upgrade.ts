/**
 * A new version is rolled out server by server and rolled back at the end, so that two versions run at once. The scenario defines what the
 * new version changes (variant `next-version`).
 */
import type { NodeId } from '../../src/core/ports.js';
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { LONG_EPISODE, setting, parameters, servers } from '../parameters.js';
import { restartWithVariant } from '../restart-with-variant.js';

export const rollingUpgrade = striking({
  id: 'crash/rolling-upgrade',
  summary: 'Two versions run at once while an upgrade is rolled out and back',
  needs: ['process', 'cluster'],
  effects: [...SHUTDOWN, 'other-settings'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(), stepMicros: setting(100_000, 3_000_000) }, LONG_EPISODE),
  strike(world, params) {
    const rollBacks: (() => void)[] = [];
    const next = (nodes: readonly NodeId[]): void => {
      const [node, ...rest] = nodes;
      if (node === undefined) return;
      rollBacks.push(restartWithVariant(world, [node], 'next-version'));
      world.after(params.stepMicros, () => next(rest));
    };
    next(params.nodes);
    return () => {
      for (const rollBack of rollBacks) rollBack();
    };
  },
});
