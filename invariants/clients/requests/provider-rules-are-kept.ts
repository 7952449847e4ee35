/** Reads the verdicts of the simulated provider on the requests that it gets. */
import { type Checker, type Invariant, type ViolationDetails, violationAt } from '../../../src/core/invariant.js';
import { roughly, type TraceEvent } from '../../../src/core/trace.js';
import type { AgentEvent } from '../../../src/kelpie/events/kelpie-events.js';
import { localKey } from '../../shared/event-keys.js';
import { stepKeyOf } from '../../bounds/settings/agents.js';
import { type ProviderEvent, stepNameOf } from './request-events.js';

type Body = ProviderEvent | Extract<AgentEvent, { readonly type: 'peer.call' | 'peer.fail' | 'message.end' }>;

const FAILED_REQUEST = /^model-(?:status-\d+|reset)$/;

const messageOf = (step: string): string => step.split('/', 3).join('/');

class ProviderRules implements Checker {
  comparisons = 0;
  readonly #attempts = new Map<string, number>();
  /** Steps whose latest request had too much history. */
  readonly #overflowing = new Set<string>();
  /** Messages for which the provider has refused a request as too long. A failure by a rate limit or a lost connection says nothing about length. */
  readonly #refused = new Set<string>();
  /** By the first step of a message. An end may be rolled back, so all ends of the message before must agree. */
  readonly #followsFailure = new Map<string, boolean>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = event.body as Body; // see `eventTypes`
    if (body.type === 'peer.call') return void this.#attempts.set(localKey(event, body.key), body.attempt);
    if (body.type === 'message.end') {
      const next = stepKeyOf({ ...body, message: body.message + 1, step: 1 });
      const wasRefused = FAILED_REQUEST.test(body.code ?? '') && this.#refused.has(messageOf(stepKeyOf({ ...body, step: 1 })));
      return void this.#followsFailure.set(next, wasRefused && this.#followsFailure.get(next) !== false);
    }
    if (body.type === 'peer.fail') {
      // The answer to a shorter conversation may be unusable too.
      if (!FAILED_REQUEST.test(body.code)) return undefined;
      if (this.#followsFailure.get(body.key) !== true || !this.#overflowing.has(localKey(event, body.key))) return undefined;
      return violationAt(event, `${body.actor} tries a shorter conversation after a failed message`, 'the next one fails for its length');
    }
    this.comparisons++;
    const { actor, step, unmet, earlyMicros, hasTooMuchHistory } = body;
    this.#overflowing[hasTooMuchHistory === true ? 'add' : 'delete'](localKey(event, stepNameOf(step)));
    if (hasTooMuchHistory === true) this.#refused.add(messageOf(step));
    if (unmet !== null)
      return violationAt(event, `the provider accepts the request of ${actor}`, `it rejects it, and demands that ${unmet}`);
    // The wait is not stored, so a step that is handed out again begins without it.
    if (earlyMicros === 0 || this.#attempts.get(localKey(event, stepNameOf(step))) === 1) return undefined;
    return violationAt(event, `${actor} waits as long as Retry-After says`, `it retries ${roughly(earlyMicros)} early`);
  }
}

export const providerRulesAreKept: Invariant<Body> = {
  id: 'provider-rules-are-kept',
  statement:
    'Requests to a language model keep the rules of its provider, none is retried before its Retry-After, and a long conversation does not keep failing.',
  kind: 'always',
  eventTypes: ['provider.verdict', 'peer.call', 'peer.fail', 'message.end'],
  start: () => new ProviderRules(),
};
