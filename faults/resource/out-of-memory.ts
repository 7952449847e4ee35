/**
 * The operating system kills a process that receives messages. Every message is a chance, so a busy server is more likely to be killed, as
 * with real memory use.
 */
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, hits, parameters, rate, servers } from '../parameters.js';

export const outOfMemory = judging('step', {
  id: 'resource/out-of-memory',
  summary: 'Servers are killed for lack of memory while they receive messages',
  needs: ['process', 'resource'],
  effects: CRASH,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), rate: rate(10, 300) }),
  judge: (event, params, random) =>
    (event.what === 'message' || event.what === 'data') && hits(event, params, random) ? { kind: 'crash' } : undefined,
});
