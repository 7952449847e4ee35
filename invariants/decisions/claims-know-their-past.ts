/**
 * A claim learns from the registry how the previous one ended. After a lost owner, repeated calls must go on trial, or one that crashes its node would
 * crash them all. After a graceful end they need not. This needs the events of `probe-events.ts`.
 */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from '../bookkeeping/event-keys.js';

type Of<Type> = Extract<EventBody, { readonly type: Type }>;

interface Claim {
  readonly event: number;
  readonly hadTrials: boolean;
  /** `open`: it has served, and has not ended gracefully. `unclear`: either reading is right. */
  end: 'unclear' | 'open' | 'stopped' | 'released' | 'moved';
}

/** An activation up to its claim. */
interface Attempt {
  readonly event: number;
  tries: number;
}

class ClaimsKnowTheirPastChecker implements Checker {
  comparisons = 0;
  /** By actor and token. */
  readonly #claims = new Map<string, Claim>();
  readonly #attempts = new Map<string, Attempt>();
  readonly #sweeps = new Map<string | null, { readonly event: number; readonly nodeLife: number }>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'probe.swept':
        return void this.#sweeps.set(event.node, { event: event.index, nodeLife: body.nodeLife });
      case 'activate.start':
        return void this.#attempts.set(localKey(event, body.actor), { event: event.index, tries: 0 });
      case 'claim.read':
        return this.#read(event, body);
      case 'probe.claimed':
        this.#claims.set(`${body.actor} ${body.token}`, { event: event.index, hadTrials: body.trials !== 'none', end: 'unclear' });
        return this.#claimed(event, body);
      case 'activate.done':
        return this.#advance(body, 'unclear', 'open');
      case 'deactivate.done':
        return this.#advance(body, 'open', 'stopped');
      case 'activate.drop':
        return this.#advance(body, 'stopped', 'unclear');
      case 'claim.release':
        return this.#advance(body, 'stopped', 'released');
      case 'migrate.move':
        return this.#advance(body, 'stopped', 'moved');
      default:
        return undefined;
    }
  }

  #advance({ actor, token }: { readonly actor: string; readonly token: number }, from: Claim['end'], to: Claim['end']): undefined {
    const claim = this.#claims.get(`${actor} ${token}`);
    if (claim?.end === from) claim.end = to;
  }

  #read(event: TraceEvent, { actor, owner, ownerLife }: Of<'claim.read'>): ViolationDetails | undefined {
    const attempt = this.#attempts.get(localKey(event, actor));
    if (attempt === undefined) return undefined;
    attempt.tries++;
    const sweep = this.#sweeps.get(owner);
    if (sweep === undefined || sweep.event > attempt.event || ownerLife >= sweep.nodeLife) return undefined;
    const expected = `${owner} has removed the placements of its earlier incarnations`;
    return violationAt(event, expected, `${actor} is still placed on incarnation ${ownerLife}`, undefined, [sweep.event]);
  }

  #claimed(event: TraceEvent, { actor, token, trials }: Of<'probe.claimed'>): ViolationDetails | undefined {
    const before = this.#claims.get(`${actor} ${token - 1}`);
    this.comparisons++;
    const violation = (expected: string) =>
      violationAt(event, `${event.node} knows that ${actor} ${expected}`, `its trials are '${trials}'`, undefined, [before?.event]);
    const wasLost = before?.end === 'open' || (before?.end === 'moved' && before.hadTrials);
    if (wasLost) return trials === 'none' ? violation('has lost an owner') : undefined;
    // An earlier try of the claim may have overwritten how the last one ended.
    const isFirstTry = this.#attempts.get(localKey(event, actor))?.tries === 1;
    const wasGraceful = token === 1 || before?.end === 'released' || before?.end === 'moved';
    // A lease may keep its note of an earlier loss over a release.
    const isInherited = before?.hadTrials === true;
    return isFirstTry && wasGraceful && trials !== 'none' && !isInherited ? violation('has lost no owner') : undefined;
  }
}

export const claimsKnowTheirPast: Invariant<EventBody> = {
  id: 'claims-know-their-past',
  statement: 'A new owner knows whether the previous one was lost, and finds no placement that a restarted node should have removed.',
  kind: 'always',
  eventTypes: [
    'probe.swept',
    'probe.claimed',
    'activate.start',
    'activate.done',
    'activate.drop',
    'deactivate.done',
    'claim.read',
    'claim.release',
    'migrate.move',
  ],
  start: () => new ClaimsKnowTheirPastChecker(),
};
