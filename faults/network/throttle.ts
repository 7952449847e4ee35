/** The links of the chosen addresses have little bandwidth. Messages queue, and large ones delay small ones. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, parameters, setting, touches } from '../parameters.js';

export const throttle = judgingPackets('send', {
  id: 'network/throttle',
  summary: 'Links of some addresses carry few bytes a second',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ among: addresses(), bytesPerSecond: setting(500, 200_000) }),
  judge(packet, params) {
    if (packet.from === packet.to || !touches(packet, params.among)) return undefined;
    return { kind: 'throttle', bytesPerSecond: params.bytesPerSecond };
  },
});
