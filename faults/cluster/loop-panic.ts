/** The model answers with valid JSON of the wrong shape. An agent loop that does not validate answers throws. */
import type { TraceValue } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

const ANSWERS: readonly TraceValue[] = [
  null,
  [],
  'text',
  {},
  { type: 'text', text: 7 },
  { type: 'tool-call' },
  { type: 'tool-call', id: null, name: 'count', arguments: 'none' },
  { type: 'tool-call', id: 'x', name: '__proto__', arguments: { name: { nested: [] } } },
];

export const loopPanic = judging('service', {
  id: 'cluster/loop-panic',
  summary: 'Models answer with JSON of the wrong shape',
  needs: ['service', 'cluster'],
  effects: ['bad-data'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge(event, params, random) {
    if (event.service !== 'model' || !hits(event, params, random)) return undefined;
    return { kind: 'answer', body: random.pick(ANSWERS) };
  },
});
