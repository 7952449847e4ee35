/**
 * A node that wants an actor takes it over after the lease record has not changed for the length of the lease. Otherwise the actors of a
 * hanging node would stay unavailable, and no safety invariant would notice.
 *
 * Nodes measure this time with their own clocks. Over the length of a lease these may differ by grace and skew, which the checker allows
 * for. If clocks differ by more, the run is outside its fault budget and the invariant is not required.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { KEPT_LEASES } from '../../../src/kelpie/tuning.js';
import { localKey } from '../../shared/event-keys.js';
import { KNOB_MAXIMA } from '../../shared/knob-maxima.js';
import { PerProcess } from '../../shared/processes.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Knobs, type Invariant } from '../../../src/core/invariant.js';

type ClaimRead = Extract<EventBody, { readonly type: 'claim.read' }>;

/** A lease record, and when a node read it first. */
interface Observed {
  readonly token: number;
  readonly leaseVersion: number;
  readonly at: Micros;
  /** Index of that event. */
  readonly event: number;
}

class LeasesAreTakenOverChecker implements Checker {
  comparisons = 0;
  /** How much clocks may differ over the length of a lease. */
  readonly #differenceMicros: Micros;
  /** By actor. */
  readonly #observed = new PerProcess(() => new Map<string, Observed>());
  /** The leases that each node may be watching. It has room for a limited number, and a further one must wait. */
  readonly #watched = new PerProcess(() => new Set<string>());
  readonly #watchedMax: number;
  /** When each node began its latest claim of an actor. */
  readonly #wanted = new Map<string, Micros>();
  #violation: ViolationDetails | undefined;

  constructor(knobs: Knobs) {
    const { leaseGraceMicros, leaseSkewMicros } = { ...KNOB_MAXIMA, ...knobs };
    this.#differenceMicros = leaseGraceMicros + leaseSkewMicros;
    this.#watchedMax = knobs['capacities.observedLeases'] ?? Number.POSITIVE_INFINITY;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'activate.start':
        return void this.#wanted.set(localKey(event, body.actor), event.at);
      case 'claim.read':
        if (body.decision === 'existing') this.#violation ??= this.#judge(event, body);
        else this.#observed.of(event).delete(body.actor);
        return undefined;
      // The lease has changed. A read that started before may still have its event later, so the time starts again.
      case 'failover.actor':
      case 'claim.commit':
        this.#watched.of(event).delete(body.actor);
        this.#observed.of(event).delete(body.actor);
        return undefined;
      default:
        return undefined;
    }
  }

  finish(): ViolationDetails | undefined {
    return this.#violation;
  }

  #judge(event: TraceEvent, { actor, owner, token, leaseVersion, leaseMicros }: ClaimRead): ViolationDetails | undefined {
    const observed = this.#observed.of(event);
    const first = observed.get(actor);
    // A node that is short of room forgets the leases that nobody has wanted for long.
    const isOld = first !== undefined && event.at - first.at >= KEPT_LEASES * leaseMicros - this.#differenceMicros;
    const mayBeForgotten = isOld && this.#watched.of(event).size > this.#watchedMax;
    if (first === undefined || first.token !== token || first.leaseVersion !== leaseVersion || mayBeForgotten) {
      const watched = this.#watched.of(event).add(actor);
      if (watched.size > this.#watchedMax) observed.delete(actor);
      else observed.set(actor, { token, leaseVersion, at: event.at, event: event.index });
      return undefined;
    }
    // A node sees the lease at some time between the start of a claim and its event. Slow reads can put seconds between these.
    const unchangedMicros = (this.#wanted.get(localKey(event, actor)) ?? event.at) - first.at;
    const limitMicros = leaseMicros + this.#differenceMicros;
    this.comparisons++;
    if (unchangedMicros < limitMicros) return undefined;
    return violationAt(
      event,
      `${event.node} takes ${actor} over from ${owner ?? 'no node'} after its lease has not changed for ${limitMicros} us`,
      `it has seen version ${leaseVersion} of the lease (token ${token}) for ${unchangedMicros} us and does not take the actor over`,
      undefined,
      [first.event],
    );
  }
}

export const leasesAreTakenOver: Invariant<EventBody> = {
  id: 'leases-are-taken-over',
  statement: 'If a lease is not renewed for its whole length, a node that wants the actor takes it over.',
  kind: 'eventually',
  eventTypes: ['activate.start', 'claim.read', 'claim.commit', 'failover.actor'],
  start: (knobs = {}) => new LeasesAreTakenOverChecker(knobs),
};
