/** A partition that loses nothing: messages between the groups wait and arrive together when the episode ends. */
import { judgingPackets } from '../../src/core/fault.js';
import { separated, groups } from '../partition-groups.js';
import { parameters } from '../parameters.js';

export const jam = judgingPackets('arrive', {
  id: 'network/jam',
  summary: 'Messages between groups of addresses wait until the episode ends',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ groups }),
  judge: (packet, params) => (separated(packet, params.groups) ? { kind: 'hold' } : undefined),
});
