/**
 * A node that wants an actor checks only whether the fencing token of the lease has changed, and so ignores renewals. It takes the actor
 * from a holder that renews in time.
 */
import type { ActorKey } from '../../src/kelpie/values/ids.js';
import { ObservingLeaseJudge } from '../../src/kelpie/ownership/lease-judge.js';
import type { Lease } from '../../src/kelpie/storage/records.js';
import type { Clock, Micros } from '../../src/core/ports.js';
import { kelpieBug } from './bug.js';

class RenewalBlindJudge extends ObservingLeaseJudge {
  readonly #clock: Clock;
  readonly #seen = new Map<ActorKey, { readonly token: number; readonly sinceMicros: Micros }>();

  constructor(clock: Clock) {
    super(clock);
    this.#clock = clock;
  }

  override expired(actor: ActorKey, lease: Lease): Micros | undefined {
    const now = this.#clock.monotonicMicros();
    const observed = this.#seen.get(actor);
    if (observed?.token !== lease.token) {
      this.#seen.set(actor, { token: lease.token, sinceMicros: now });
      return undefined;
    }
    const unchanged = now - observed.sinceMicros;
    return unchanged >= lease.micros ? unchanged : undefined;
  }

  override forget(actor: ActorKey): void {
    this.#seen.delete(actor);
  }
}

export const racyLeaseExpiry = kelpieBug({
  id: 'racy-lease-expiry',
  summary: 'A lease is taken over although its holder renews it in time',
  spec: { module: 'KelpieSingleActivation', config: 'RacyLeaseExpiry' },
  parts: () => ({ leaseJudge: (clock) => new RenewalBlindJudge(clock) }),
});
