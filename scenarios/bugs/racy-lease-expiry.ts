/**
 * A node that wants an actor checks only whether the fencing token of the lease has changed, and so ignores renewals. It takes the actor
 * from a holder that renews in time.
 */
import type { ActorKey } from '../../src/kelpie/values/ids.js';
import { ObservingLeaseJudge } from '../../src/kelpie/ownership/lease-judge.js';
import type { Lease } from '../../src/kelpie/storage/records.js';
import type { Micros } from '../../src/core/ports.js';
import { kelpieBug } from './bug.js';

class RenewalBlindJudge extends ObservingLeaseJudge {
  override expired(actor: ActorKey, lease: Lease): Micros | undefined {
    return super.expired(actor, { ...lease, version: 0 });
  }
}

export const racyLeaseExpiry = kelpieBug({
  id: 'racy-lease-expiry',
  summary: 'A lease is taken over although its holder renews it in time',
  spec: { module: 'KelpieSingleActivation', config: 'RacyLeaseExpiry' },
  violates: 'lease-validity-if-active',
  scenarios: ['stuck-commits', 'wrong-clocks'],
  parts: () => ({ leaseJudge: (clock) => new RenewalBlindJudge(clock) }),
});
