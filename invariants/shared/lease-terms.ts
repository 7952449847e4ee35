/**
 * Leases that another node has judged expired. Such a judgement names the version of the lease record that did not change for the length of
 * the lease. If no later renewal is known, the holder must have stopped by then. The duration that the judging node reports is ignored,
 * because its clock may be wrong.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const LEASE_TERM_TYPES = [
  'claim.commit',
  'lease.renew',
  'lease.judge-expired',
  'invoke.start',
] as const satisfies readonly EventBody['type'][];

export interface Term {
  /** Version of the newest known lease record. */
  leaseVersion: number;
  /** The last invocation that started under this lease. */
  started: TraceEvent | undefined;
  /** The first event since the last renewal that judged the lease expired. */
  judged: TraceEvent | undefined;
}

/** Version of a lease record when it is granted. */
const GRANTED = 1;

export class LeaseTermTracker {
  readonly #terms = new Map<string, Term>();

  /** Returns the updated term that the event is about. */
  observe(event: TraceEvent): Term | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'claim.commit':
        return this.#extended(body.actor, body.token, GRANTED);
      case 'lease.renew':
        return this.#extended(body.actor, body.token, body.leaseVersion);
      case 'invoke.start': {
        const term = this.#term(body.actor, body.token);
        term.started = event;
        return term;
      }
      case 'lease.judge-expired': {
        const term = this.#term(body.actor, body.token);
        // The judging node may have missed a renewal.
        if ((body.leaseVersion ?? 0) >= term.leaseVersion) term.judged ??= event;
        return term;
      }
      default:
        return undefined;
    }
  }

  #extended(actor: string, token: number, leaseVersion: number): Term {
    const term = this.#term(actor, token);
    term.leaseVersion = Math.max(term.leaseVersion, leaseVersion);
    term.judged = undefined;
    return term;
  }

  #term(actor: string, token: number): Term {
    return this.#terms.getOrInsertComputed(`${actor} ${token}`, () => ({ leaseVersion: GRANTED, started: undefined, judged: undefined }));
  }
}
