/** Reads the verdicts of the simulated provider on the requests that it gets. */
import { type Checker, type Invariant, type ViolationDetails, violationAt } from '../../src/core/invariant.js';
import { roughly, type TraceEvent } from '../../src/core/trace.js';
import type { AgentEvent } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from '../bookkeeping/event-keys.js';
import { type ProviderEvent, stepNameOf } from './request-events.js';

type Body = ProviderEvent | Extract<AgentEvent, { readonly type: 'peer.call' }>;

class ProviderRules implements Checker {
  comparisons = 0;
  readonly #attempts = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = event.body as Body; // see `eventTypes`
    if (body.type === 'peer.call') return void this.#attempts.set(localKey(event, body.key), body.attempt);
    this.comparisons++;
    const { actor, step, unmet, earlyMicros } = body;
    if (unmet !== null)
      return violationAt(event, `the provider accepts the request of ${actor}`, `it rejects it, and demands that ${unmet}`);
    // The wait is not stored, so a step that is handed out again begins without it.
    if (earlyMicros === 0 || this.#attempts.get(localKey(event, stepNameOf(step))) === 1) return undefined;
    return violationAt(event, `${actor} waits as long as Retry-After says`, `it retries ${roughly(earlyMicros)} early`);
  }
}

export const providerRulesAreKept: Invariant<Body> = {
  id: 'provider-rules-are-kept',
  statement: 'Requests to a language model keep the rules of its provider, and none is retried before its Retry-After.',
  kind: 'always',
  eventTypes: ['provider.verdict', 'peer.call'],
  start: () => new ProviderRules(),
};
