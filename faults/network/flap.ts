/** A partition appears and disappears periodically, so that failure detectors never settle on one state. */
import { judging } from '../../src/core/fault.js';
import { separated, groups } from '../partition-groups.js';
import { parameters, setting } from '../parameters.js';

export const flap = judging('packet', {
  id: 'network/flap',
  summary: 'A partition appears and disappears many times',
  needs: ['network'],
  effects: ['partition'],
  core: true,
  ...parameters({ groups, periodMicros: setting(20_000, 5_000_000) }),
  judge(packet, params, _random, elapsedMicros) {
    const cut = Math.floor(elapsedMicros / params.periodMicros) % 2 === 0;
    return cut && separated(packet, params.groups) ? { kind: 'drop' } : undefined;
  },
});
