/**
 * Disks have little free space, so that writes soon fail with ENOSPC, often in the middle of a record. The limit is counted from what each
 * disk holds when the episode begins. An absolute limit would refuse everything on one disk and nothing on another.
 */
import { striking } from '../../src/core/fault.js';
import { setting, parameters, servers } from '../parameters.js';

export const full = striking({
  id: 'disk/full',
  summary: 'Disks are almost full, so that writes soon fail (ENOSPC)',
  needs: ['disk'],
  effects: ['io-error'],
  core: true,
  ...parameters({ nodes: servers(), spareBytes: setting(512, 16_384) }),
  strike(world, params) {
    const limited = params.nodes.filter((node) => world.disk.limit(node, world.disk.usedBytes(node) + params.spareBytes));
    return () => {
      for (const node of limited) world.disk.limit(node, undefined);
    };
  },
});
