/** The network splits into groups that cannot reach each other. Messages in flight between them are lost too. */
import { judging } from '../../src/core/fault.js';
import { separated, groups } from '../partition-groups.js';
import { parameters } from '../parameters.js';

export const partition = judging('packet', {
  id: 'network/partition',
  summary: 'Servers, clients and database split into groups that cannot reach each other',
  needs: ['network'],
  effects: ['partition'],
  core: true,
  ...parameters({ groups }),
  judge: (packet, params) => (separated(packet, params.groups) ? { kind: 'drop' } : undefined),
});
