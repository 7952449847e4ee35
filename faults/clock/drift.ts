/**
 * Both clocks of some servers run fast or slow, within the drift that leases allow for. Quartz crystals, heat and hypervisors cause this.
 */
import { striking } from '../../src/core/fault.js';
import { LONG_EPISODE, parameters, servers, signedAmountWithin } from '../parameters.js';

const PARTS_PER_MILLION_MAX = 500_000;

export const drift = striking({
  id: 'clock/drift',
  summary: 'Both clocks of some servers run fast or slow',
  needs: ['clock'],
  effects: ['clock'],
  core: false,
  allowed: (budget) => budget.clockDriftPpmMax > 0,
  ...parameters(
    { nodes: servers(), partsPerMillion: signedAmountWithin(PARTS_PER_MILLION_MAX, (budget) => budget.clockDriftPpmMax) },
    LONG_EPISODE,
  ),
  strike(world, params) {
    const drifting = params.partsPerMillion === 0 ? [] : params.nodes.filter((node) => world.clock.drift(node, params.partsPerMillion));
    return () => {
      for (const node of drifting) world.clock.drift(node, 0);
    };
  },
});
