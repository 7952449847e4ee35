/**
 * A lease expires only if its holder cannot renew it. After healing, one slow renewal may still lose a lease. But a node that loses a
 * lease, is granted another one, loses that too and renews nothing in between has a defect. No safety invariant notices it, because the
 * actors only keep moving.
 *
 * A lease starts when the claim is sent, but the holder learns of it with the response. If a slow message has used up most of the lease, no
 * node can renew it in time. So an expired lease counts only if its holder knew of it for two renewal periods: one until the renewal is
 * due, and one for the renewal. One slow message is added, because a healthy network may delay two renewals in a row.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { KNOB_MAXIMA } from '../../shared/knob-maxima.js';
import { PerProcess } from '../../shared/processes.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Knobs, type Invariant } from '../../../src/core/invariant.js';

/** Leases that may expire in a row. */
const LEASES_LOST_MAX = 1;
/** The longest tail of a drawn network, for those whose messages have no bound. */
const SLOW_MESSAGE_MICROS: Micros = 1_000_000;

interface Grant {
  readonly token: number;
  /** Value of `Holder.lost` when the activation of the actor started. */
  readonly lostBefore: number;
  /** When the holder learned of the grant. */
  readonly at: Micros;
  /** Index of that event. */
  readonly event: number;
}

/** What one process has done since healing, or since its last renewal. */
interface Holder {
  /** Leases that expired in a row. */
  lost: number;
  /** Value of `lost` when the activation of each actor started. A lease is as old as its claim, even if the response is late. */
  readonly lostBefore: Map<string, number>;
  /** Leases granted since then, by actor. */
  readonly granted: Map<string, Grant>;
}

const newHolder = (): Holder => ({ lost: 0, lostBefore: new Map(), granted: new Map() });

class LeasesAreRenewedChecker implements Checker {
  comparisons = 0;
  readonly #renewableMicros: Micros;
  #healed = false;
  #violation: ViolationDetails | undefined;
  #holders = new PerProcess(newHolder);

  constructor({ leaseRenewMicros = KNOB_MAXIMA.leaseRenewMicros }: Knobs, messageMicros: Micros) {
    this.#renewableMicros = 2 * leaseRenewMicros + messageMicros;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'phase':
        if (body.phase === 'chaos') this.#holders = new PerProcess(newHolder);
        this.#healed = body.phase !== 'setup' && body.phase !== 'chaos';
        return undefined;
      case 'lease.renew':
        if (this.#healed) this.comparisons++;
        return void Object.assign(this.#holders.of(event), newHolder());
      case 'activate.start': {
        const { lost, lostBefore } = this.#holders.of(event);
        lostBefore.set(body.actor, lost);
        return undefined;
      }
      case 'claim.commit': {
        if (!this.#healed) return undefined;
        const { lost, lostBefore, granted } = this.#holders.of(event);
        granted.set(body.actor, { token: body.token, lostBefore: lostBefore.get(body.actor) ?? lost, at: event.at, event: event.index });
        return undefined;
      }
      case 'lease.expire-local': {
        const holder = this.#holders.of(event);
        const granted = holder.granted.get(body.actor);
        // Skipped time moves the wall clock, which ends a lease however well it is renewed.
        if (granted?.token !== body.token || body.byWallClock) return undefined;
        if (event.at - granted.at < this.#renewableMicros) return undefined;
        this.comparisons++;
        holder.lost = Math.max(holder.lost, granted.lostBefore + 1);
        if (holder.lost > LEASES_LOST_MAX) {
          this.#violation ??= violationAt(
            event,
            `${event.node} renews the leases of the actors that it serves, because there are no faults any more`,
            `${holder.lost} leases expired in a row, the last one of ${body.actor}, and it renewed none in between`,
            undefined,
            [granted.event],
          );
        }
        return undefined;
      }
      default:
        return undefined;
    }
  }

  finish(): ViolationDetails | undefined {
    return this.#violation;
  }
}

export const leasesAreRenewed: Invariant<EventBody> = {
  id: 'leases-are-renewed',
  statement: 'After healing, a node does not let two leases in a row expire without renewing any.',
  kind: 'eventually',
  eventTypes: ['phase', 'activate.start', 'lease.renew', 'claim.commit', 'lease.expire-local'],
  start: (knobs = {}, messageMicros = SLOW_MESSAGE_MICROS) => new LeasesAreRenewedChecker(knobs, messageMicros),
};
