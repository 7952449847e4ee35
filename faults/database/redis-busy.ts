/** The script of another client has run for longer than `busy-reply-threshold`. Redis rejects nearly every command until it ends. */
import { judging } from '../../src/core/fault.js';
import { callers, concerns, parameters } from '../parameters.js';

export const redisBusy = judging('redis', {
  id: 'database/redis-busy',
  summary: 'Redis runs a long script, and replies BUSY',
  needs: ['redis'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers() }),
  judge: (event, params) => (event.operation === 'command' && concerns(event, params.nodes) ? { kind: 'refuse' } : undefined),
});
