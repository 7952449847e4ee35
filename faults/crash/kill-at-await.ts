/**
 * A process dies at an await instead of continuing. `everySteps` selects the place: the process dies at the next step whose number is a
 * multiple of it, so that the draws of many seeds cover all awaits.
 */
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, setting, parameters, servers } from '../parameters.js';

export const killAtAwait = judging('step', {
  id: 'crash/kill-at-await',
  summary: 'Servers crash at an await; each draw selects another one',
  needs: ['process'],
  effects: CRASH,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), everySteps: setting(1, 500) }),
  judge: (event, params) => (params.nodes.includes(event.node) && event.step % params.everySteps === 0 ? { kind: 'crash' } : undefined),
});
