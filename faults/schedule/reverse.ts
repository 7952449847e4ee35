/** Events that are ready at the same moment run in reverse order of arrival. */
import { judging } from '../../src/core/fault.js';
import { happens, parameters, rate } from '../parameters.js';

export const reverse = judging('schedule', {
  id: 'schedule/reverse',
  summary: 'Simultaneous events run in reverse order',
  needs: ['schedule'],
  effects: ['delay'],
  disturbs: [],
  core: false,
  ...parameters({ rate: rate(300, 1000) }),
  judge: (event, params, random) => (happens(params.rate, random) ? { kind: 'choose', index: event.nodes.length - 1 } : undefined),
});
