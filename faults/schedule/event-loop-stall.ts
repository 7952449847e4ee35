/** Synchronous work or garbage collection blocks the event loop again and again. Afterwards, overdue timers and waiting messages run together. */
import { striking } from '../../src/core/fault.js';
import { LONG_EPISODE, parameters, servers, setting, single } from '../parameters.js';

export const eventLoopStall = striking({
  id: 'schedule/event-loop-stall',
  summary: 'The event loop of a server is blocked repeatedly',
  needs: ['process', 'simulation'],
  effects: ['pause'],
  disturbs: ['processes', 'timers'],
  lateTimersMicros: 1_000_000,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(single), stallMicros: setting(20_000, 2_000_000), gapMicros: setting(5_000, 500_000) }, LONG_EPISODE),
  strike(world, { nodes, stallMicros, gapMicros }) {
    let stalled: readonly string[] = [];
    const resume = (): void => {
      for (const node of stalled) world.resume(node);
      stalled = [];
    };
    const stall = (): void => {
      stalled = nodes.filter((node) => world.pause(node, stallMicros));
      world.after(stallMicros, resume);
      world.after(stallMicros + gapMicros, stall);
    };
    stall();
    return resume;
  },
});
