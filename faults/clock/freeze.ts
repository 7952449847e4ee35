/** The wall clock stands still and is corrected afterwards, as with a stuck time source in a virtual machine. */
import { striking } from '../../src/core/fault.js';
import { ANY_EPISODE, parameters, servers } from '../parameters.js';
import { clockSkewMax } from '../shifted-clocks.js';

export const freeze = striking({
  id: 'clock/freeze',
  summary: 'Wall clocks of some servers stand still',
  needs: ['clock'],
  effects: ['clock'],
  disturbs: ['wall-clock'],
  core: false,
  allowed: (budget) => clockSkewMax(budget) > 0,
  // A frozen clock is wrong by as long as it stood still, so the allowed skew limits the episode.
  ...parameters({ nodes: servers() }, { ...ANY_EPISODE, atMost: clockSkewMax }),
  strike(world, params) {
    const since = world.now();
    const frozen = params.nodes.filter((node) => world.clock.freeze(node, true));
    return () => {
      for (const node of frozen) {
        world.clock.freeze(node, false);
        world.clock.jump(node, world.now() - since);
      }
    };
  },
});
