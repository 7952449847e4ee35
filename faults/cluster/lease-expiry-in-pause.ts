/**
 * The holder of a lease, or the primary, is paused until another node has taken over. It resumes shortly afterwards without noticing the
 * gap, so that its unfinished work meets the work of its successor. Then the successor is paused.
 */
import type { Micros } from '../../src/core/ports.js';
import { striking } from '../../src/core/fault.js';
import { oneOf, setting, parameters, ROLES } from '../parameters.js';
import { afterSuccession, roleHolder } from '../role-succession.js';

/** Time until the next attempt when no node could be paused. */
const RETRY_MICROS: Micros = 100_000;

export const leaseExpiryInPause = striking({
  id: 'cluster/lease-expiry-in-pause',
  summary: 'A lease holder or the primary is paused until another node has taken over',
  needs: ['process', 'cluster'],
  effects: ['pause'],
  disturbs: ['processes', 'network'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters(
    { role: oneOf(...ROLES), lateMicros: setting(1_000, 1_000_000) },
    { shortestMicros: 4_000_000, longest: { numerator: 9, denominator: 10 } },
  ),
  strike(world, params) {
    let paused: string | undefined;
    const resume = (): void => {
      if (paused !== undefined) world.resume(paused);
      paused = undefined;
    };
    const pauseHolder = (): void => {
      const holder = roleHolder(world, params.role);
      if (holder === undefined || !world.pause(holder.node)) {
        world.after(RETRY_MICROS, pauseHolder);
        return;
      }
      paused = holder.node;
      afterSuccession(world, holder, params.lateMicros, () => {
        resume();
        pauseHolder();
      });
    };
    pauseHolder();
    return resume;
  },
});
