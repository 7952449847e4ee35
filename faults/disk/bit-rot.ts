/** Bits of durable data flip silently. Readers must detect it by a checksum. */
import { striking } from '../../src/core/fault.js';
import { amount, serversWithLyingDisks, parameters } from '../parameters.js';

export const bitRot = striking({
  id: 'disk/bit-rot',
  summary: 'Bits of stored data flip',
  needs: ['disk'],
  effects: ['disk-damage'],
  core: true,
  allowed: (budget) => budget.lyingDisksMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(), bitFlips: amount(1, 64) }),
  // Healing does not undo the damage. The program must repair it.
  strike(world, params) {
    for (const node of params.nodes) world.disk.rot(node, params.bitFlips, world.random);
  },
});
