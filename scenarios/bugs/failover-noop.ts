/** A failed member is queued for failover, but the queue is emptied without releasing its actors. */
import { kelpieBug } from './bug.js';

export const failoverNoop = kelpieBug({
  id: 'failover-noop',
  summary: 'A failed node is detected, but its actors are not released',
  violates: 'failover-is-executed',
  scenarios: ['false-suspicions', 'aimed-crashes'],
  parts: () => ({ failOver: () => Promise.resolve({ waiting: 0 }) }),
});
