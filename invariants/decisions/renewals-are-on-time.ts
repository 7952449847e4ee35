/** A node that renews late loses its actors only to a fault that it should have survived. This needs the events of `probe-events.ts`. */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../src/core/ports.js';
import { localKey } from '../bookkeeping/event-keys.js';
import { NodeSettings } from '../bookkeeping/node-settings.js';
import { Truth, TRUTH_TYPES } from '../bookkeeping/truth.js';

interface Lease {
  /** Its claim, or the end of its last renewal. */
  readonly since: TraceEvent;
  readonly waitMicros: Micros;
  state: 'held' | 'being renewed' | 'over';
}

class RenewalsAreOnTimeChecker implements Checker {
  comparisons = 0;
  readonly #nodes = new NodeSettings();
  readonly #truth = new Truth();
  readonly #leases = new Map<string, Lease>();
  /** When the last renewal of each incarnation ended. A lease that becomes due during a renewal waits for it. */
  readonly #busyUntil = new Map<string, Micros>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (this.#truth.observe(event) || !('token' in body && 'actor' in body) || typeof body.actor !== 'string') {
      return this.#nodes.observe(event);
    }
    const key = localKey(event, body.actor, Number(body.token));
    const lease = this.#leases.get(key);
    if (body.type === 'probe.claimed' || body.type === 'probe.renewed') {
      const outcome = body.type === 'probe.renewed' ? body.outcome : 'renewed';
      if (body.type === 'probe.renewed') this.#busyUntil.set(localKey(event), event.at);
      const state = lease?.state === 'over' || outcome === 'lost' ? 'over' : 'held';
      this.#leases.set(key, { since: event, waitMicros: this.#waitMicros(event, outcome, body.leftMicros), state });
      if (outcome === 'renewed') this.comparisons++;
      if (outcome !== 'renewed' || body.stamped) return undefined;
      return violationAt(
        event,
        `${event.node} stamps its new term for ${body.actor}, since failover counts from that`,
        'it writes no stamp',
      );
    }
    if (lease === undefined) return undefined;
    const before = lease.state;
    this.comparisons++;
    const late = before === 'held' && body.type !== 'claim.release' ? this.#judgeWait(event, body.actor, lease) : undefined;
    lease.state = body.type === 'probe.renewing' ? 'being renewed' : 'over';
    if (body.type !== 'probe.renewing') return late;
    this.#busyUntil.set(localKey(event), Number.POSITIVE_INFINITY);
    if (before === 'held') return late;
    return violationAt(event, `${event.node} leaves its lease of ${body.actor} alone`, `it renews a lease that is ${before}`, undefined, [
      lease.since.index,
    ]);
  }

  #waitMicros(event: TraceEvent, outcome: string, leftMicros: Micros): Micros {
    const periodMicros = this.#nodes.of(event, 'leaseRenewMicros');
    // This is also the wait at the buggify point `lease/renew-early`.
    const retryMicros = periodMicros / 4;
    if (outcome === 'failed') return retryMicros;
    return outcome === 'renewed' && leftMicros > 0 ? Math.max(retryMicros, Math.min(periodMicros, leftMicros / 2)) : periodMicros;
  }

  #judgeWait(event: TraceEvent, actor: string, { since, waitMicros }: Lease): ViolationDetails | undefined {
    const value = Math.max(waitMicros, (this.#busyUntil.get(localKey(event)) ?? 0) - since.at);
    return this.#nodes.atMost(this.#truth.punctualSince(since), event, `waits to renew ${actor}`, { setting: 'leaseRenewMicros', value });
  }
}

export const renewalsAreOnTime: Invariant<EventBody> = {
  id: 'renewals-are-on-time',
  statement:
    'Even under faults, a node begins each renewal in time, sooner after a failure, and only for a lease that it holds. It stamps each new term.',
  kind: 'always',
  eventTypes: [...TRUTH_TYPES, 'node.settings', 'probe.claimed', 'probe.renewing', 'probe.renewed', 'activate.drop', 'claim.release'],
  start: () => new RenewalsAreOnTimeChecker(),
};
