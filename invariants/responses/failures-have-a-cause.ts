/**
 * Retries hide a step that always fails, and clients must expect refusals and unclear answers under faults. So a runtime passes every other
 * invariant although it moves no actor, trusts none of its commits, or is sure of none of its refusals.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { databaseErrorCode } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { DISTURBANCES, whileUndisturbed } from '../bookkeeping/undisturbed.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';

type Abort = Extract<EventBody, { readonly type: 'migrate.abort' }>;

/** Why each step of a migration may fail without a fault: a node starts, stops or is full, the actor has ended, or the step takes too long. */
const ABORT_CODES: Readonly<Record<Abort['step'], readonly string[]>> = {
  prepare: ['node-unavailable', 'shutting-down', 'not-found', 'timeout', 'store-unavailable'],
  stop: ['actor-deactivated'],
  transfer: ['shutting-down', 'timeout'],
  move: ['overloaded', 'node-unavailable', 'store-unavailable', 'lease-lost'],
};

/** Answers that say that the request was looked at and turned down. */
const CERTAIN_CODES: ReadonlySet<string | null> = new Set([
  'already-exists',
  'idempotency-mismatch',
  'in-progress',
  'invalid-argument',
  'not-found',
  'overloaded',
  'reentrant',
]);

class FailuresHaveACauseChecker implements Checker {
  /** Open calls of clients, none of whose attempts has gone unanswered. */
  readonly #certain = new Map<string, { readonly actor: string; readonly index: number }>();
  /** Actors that have called others, which may have taken effect. */
  readonly #callers = new Set<string>();
  readonly #commits = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'client.invoke':
        return void this.#certain.set(body.request, { actor: body.actor, index: event.index });
      case 'client.attempt':
        return body.attempt > 1 ? void this.#certain.delete(body.request) : undefined;
      case 'forward.fail':
        return void this.#certain.delete(body.request);
      case 'call.start':
        return void this.#callers.add(body.actor);
      case 'client.answer': {
        const call = this.#certain.get(body.request);
        this.#certain.delete(body.request);
        if (call === undefined || body.outcome !== 'unknown' || !CERTAIN_CODES.has(body.code) || this.#callers.has(call.actor))
          return undefined;
        const expected = `${event.node} learns that its only attempt at ${call.actor} had no effect`;
        return violationAt(event, expected, `the refusal '${body.code}' leaves that open`, undefined, [call.index]);
      }
      case 'commit.start':
        return void this.#commits.set(body.actor, event.index);
      case 'commit.unknown': {
        // A transaction may also run out of time during its commit, which has another code.
        if (body.code !== databaseErrorCode.commitUnknownResult) return undefined;
        const expected = `${event.node} believes the answer of the database to its commit of ${body.actor}`;
        return violationAt(event, expected, 'it takes the result for unknown', undefined, [this.#commits.get(body.actor)]);
      }
      case 'migrate.abort': {
        if (ABORT_CODES[body.step].includes(body.code)) return undefined;
        return violationAt(event, `the migration of ${body.actor} gets past the step ${body.step}`, `it fails with ${body.code}`);
      }
      default:
        return undefined;
    }
  }
}

export const failuresHaveACause: Invariant<EventBody> = {
  id: 'failures-have-a-cause',
  statement:
    'Before the first fault, commits have a known result, refusals are certain, and migrations fail only for a cause in the cluster.',
  kind: 'always',
  eventTypes: [
    ...DISTURBANCES,
    'client.invoke',
    'client.attempt',
    'client.answer',
    'forward.fail',
    'call.start',
    'commit.start',
    'commit.unknown',
    'migrate.abort',
  ],
  start: (_, messageMicros) => whileUndisturbed(messageMicros, () => new FailuresHaveACauseChecker()),
};
