/**
 * Failover does not wait for leases: the actors of a member that misses heartbeats are released while it still holds them and serves calls.
 */
import { kelpieBug } from './bug.js';

export const heartbeatLeaseUncoordinated = kelpieBug({
  id: 'heartbeat-lease-uncoordinated',
  summary: 'Actors of a node that misses heartbeats are released while its leases are valid',
  spec: { module: 'KelpieRegistry', config: 'SweepBeforeExpiry' },
  violates: 'lease-exclusivity',
  scenarios: ['false-suspicions', 'split-brain'],
  parts: () => ({ mayReplace: () => 0 }),
});
