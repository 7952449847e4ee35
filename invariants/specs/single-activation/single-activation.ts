/**
 * Each grant of an actor to a node has a fencing token. A node may not know that its grant has ended, because it was paused or its messages
 * are late. That alone is harmless, because its commits are rejected. But two grants must never share a token, and no invocation may start
 * under a grant after the holder of a newer one has learned of it.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { incarnationOf } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

interface Grant {
  readonly token: number;
  readonly claim: string;
  readonly node: string;
  readonly incarnation: number;
  /** -1 if unknown. */
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

class SingleActivationChecker implements Checker {
  comparisons = 0;
  /** The newest grant of each actor. */
  readonly #newest = new Map<string, Grant>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'claim.commit') {
      const { actor, token, claim, version } = body;
      return this.#granted(event, actor, { token, claim, version, node: event.node, incarnation: event.incarnation, event: event.index });
    }
    if (body.type !== 'invoke.start') return undefined;
    const newest = this.#newest.get(body.actor);
    if (newest !== undefined) this.comparisons++;
    if (newest === undefined || newest.token === body.token) {
      if (newest === undefined || (newest.node === event.node && newest.incarnation === event.incarnation)) return undefined;
    } else if (newest.token < body.token) return undefined;
    return violationAt(
      event,
      `only ${incarnationOf(newest)}, which was granted ${body.actor} last (token ${newest.token}), starts its invocations`,
      `${incarnationOf(event)} starts ${body.operation} under token ${body.token}`,
      [event.node, newest.node],
      [newest.event],
    );
  }

  #granted(event: TraceEvent, actor: string, grant: Grant): ViolationDetails | undefined {
    const before = this.#newest.get(actor);
    // A grant is emitted twice when a response was lost. The name alone does not show that, because two hosts may choose the same one.
    if (before?.claim === grant.claim && before.node === grant.node && before.token === grant.token) return undefined;
    if (before === undefined || grant.token > before.token) this.#newest.set(actor, grant);
    if (before === undefined) return undefined;
    this.comparisons++;
    const inOrder = grant.version < 0 || before.version < 0 || grant.version > before.version === grant.token > before.token;
    if (grant.token !== before.token && inOrder) return undefined;
    return violationAt(
      event,
      `each grant of ${actor} has a higher token than all earlier grants`,
      `token ${before.token} was granted to ${incarnationOf(before)} at version ${before.version}, token ${grant.token} to ${incarnationOf(grant)} at version ${grant.version}`,
      [grant.node, before.node],
      [before.event],
    );
  }
}

export const singleActivation: Invariant<EventBody> = {
  id: 'single-activation',
  statement:
    'An actor is active in one place: each grant has its own token, tokens grow in the order of the grants, and no invocation starts under an older grant once a newer one is known.',
  kind: 'always',
  spec: 'KelpieSingleActivation!SingleActivation',
  eventTypes: ['claim.commit', 'invoke.start'],
  start: () => new SingleActivationChecker(),
};
