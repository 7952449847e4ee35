/** A process is woken again and again with nothing to do. Code that continues after a wake-up must check its condition again. */
import { striking } from '../../src/core/fault.js';
import { setting, parameters, servers } from '../parameters.js';

export const spuriousWakeup = striking({
  id: 'schedule/spurious-wakeup',
  summary: 'Servers keep receiving empty messages (not on TCP)',
  needs: ['schedule', 'network'],
  effects: ['bad-data'],
  disturbs: ['timers'],
  onlyDatagrams: true,
  core: false,
  ...parameters({ nodes: servers(), periodMicros: setting(1_000, 500_000) }),
  strike(world, params) {
    const wake = (): void => {
      for (const node of params.nodes) world.network.stray(node);
      world.after(params.periodMicros, wake);
    };
    wake();
  },
});
