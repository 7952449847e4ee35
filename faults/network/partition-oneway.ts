/** Messages from one group to the others are lost, while messages to this group arrive. */
import { judging } from '../../src/core/fault.js';
import { groups } from '../partition-groups.js';
import { parameters } from '../parameters.js';

export const partitionOneway = judging('packet', {
  id: 'network/partition-oneway',
  summary: 'One group cannot send to the others but still receives from them',
  needs: ['network'],
  effects: ['partition'],
  core: true,
  ...parameters({ groups }),
  judge(packet, { groups: [silenced = [], ...others] }) {
    const lost = silenced.includes(packet.from) && others.some((group) => group.includes(packet.to));
    return lost ? { kind: 'drop' } : undefined;
  },
});
