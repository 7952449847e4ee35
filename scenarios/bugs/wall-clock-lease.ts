/** Leases are measured by wall clocks, and a node that wants the actor trusts the expiry time that the holder has written. */
import { type LeaseTerm, ObservingLeaseJudge } from '../../src/kelpie/ownership/lease-judge.js';
import type { Lease } from '../../src/kelpie/storage/records.js';
import type { Clock, Micros } from '../../src/core/ports.js';
import { kelpieBug } from './bug.js';

const onWallClock = (term: LeaseTerm): LeaseTerm => ({ ...term, now: (clock) => clock.wallMicros() });

class WallClockJudge extends ObservingLeaseJudge {
  readonly #clock: Clock;

  constructor(clock: Clock) {
    super(clock);
    this.#clock = clock;
  }

  override expired(_: unknown, lease: Lease): Micros | undefined {
    const overdue = this.#clock.wallMicros() - lease.expires;
    return overdue < 0 ? undefined : lease.micros + overdue;
  }

  override forget(): void {}
}

export const wallClockLease = kelpieBug({
  id: 'wall-clock-lease',
  summary: 'Leases are measured by wall clocks, which can jump',
  spec: { module: 'KelpieLease', config: 'NoGrace' },
  violates: 'grace-period-respected',
  scenarios: ['wrong-clocks'],
  parts: ({ leaseTerm }) => ({ leaseTerm: onWallClock(leaseTerm), leaseJudge: (clock) => new WallClockJudge(clock) }),
});
