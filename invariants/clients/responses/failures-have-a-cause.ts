/**
 * Retries hide a step that always fails, and clients must expect refusals and unclear answers under faults. So a runtime passes every other
 * invariant although it moves no actor, trusts none of its commits, or is sure of none of its refusals.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { databaseErrorCode } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type Checker, type CountingChecker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import { JoinedChecker } from '../../shared/joined-checker.js';
import { type Truth, TRUTH_TYPES } from '../../shared/truth.js';
import { whileUndisturbed } from '../../shared/undisturbed.js';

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
  comparisons = 0;
  /** Open calls of clients, none of whose attempts has gone unanswered. */
  readonly #certain = new Map<string, { readonly actor: string; readonly index: number }>();
  /** The target of each actor's latest migration, and when it was prepared. A restart makes it forget that. */
  readonly #targets = new Map<string, { readonly node: string; readonly at: number }>();

  constructor(
    private readonly truth: Truth,
    private readonly callers: ReadonlySet<string>,
  ) {}

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'client.invoke':
        return void this.#certain.set(body.request, { actor: body.actor, index: event.index });
      case 'client.attempt':
        return body.attempt > 1 ? void this.#certain.delete(body.request) : undefined;
      case 'forward.fail':
        return void this.#certain.delete(body.request);
      case 'client.answer': {
        const call = this.#certain.get(body.request);
        this.#certain.delete(body.request);
        if (call !== undefined && CERTAIN_CODES.has(body.code)) this.comparisons++;
        if (call === undefined || body.outcome !== 'unknown' || !CERTAIN_CODES.has(body.code) || this.callers.has(call.actor))
          return undefined;
        const expected = `${event.node} learns that its only attempt at ${call.actor} had no effect`;
        return violationAt(event, expected, `the error '${body.code}' leaves that indeterminate`, undefined, [call.index]);
      }
      case 'migrate.prepare':
        return void this.#targets.set(body.actor, { node: body.to, at: event.at });
      case 'migrate.abort': {
        const target = this.#targets.get(body.actor);
        if (body.code === 'not-found' && target !== undefined && this.truth.untilMicros(['start'], target.node) >= target.at)
          return undefined;
        this.comparisons++;
        if (ABORT_CODES[body.step].includes(body.code)) return undefined;
        return violationAt(event, `the migration of ${body.actor} gets past the step ${body.step}`, `it fails with ${body.code}`);
      }
      default:
        return undefined;
    }
  }
}

/** Under any fault, only the database or a buggify point can make the result of a commit unknown. */
function unknownCommits(): CountingChecker {
  /** Indices of events: the start of each commit, and the latest cause on each node. */
  const started = new Map<string, number>();
  const causes = new Map<string, number>();
  return {
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (body.type === 'commit.start') started.set(`${body.actor} ${body.commit}`, event.index);
      if (body.type === 'choice' && body.site === 'commit/doubt') causes.set(event.node, event.index);
      if (body.type === 'database' && body['code'] === databaseErrorCode.commitUnknownResult) causes.set(event.node, event.index);
      // A transaction may also run out of time during its commit, which has another code.
      if (body.type !== 'commit.unknown' || body.code !== databaseErrorCode.commitUnknownResult) return undefined;
      const start = started.get(`${body.actor} ${body.commit}`);
      this.comparisons++;
      if ((causes.get(event.node) ?? -1) > (start ?? -1)) return undefined;
      const expected = `${event.node} trusts the response of the database to its commit of ${body.actor}`;
      return violationAt(event, expected, 'it takes the result for unknown', undefined, [start]);
    },
  };
}

export const failuresHaveACause: Invariant<EventBody> = {
  id: 'failures-have-a-cause',
  statement:
    'Only the database, a timeout or buggify makes a commit indeterminate. In an undisturbed cluster, rejections are certain, and migrations fail only for a cause.',
  kind: 'always',
  eventTypes: [
    ...TRUTH_TYPES,
    'client.invoke',
    'client.attempt',
    'client.answer',
    'forward.fail',
    'call.start',
    'record.start',
    'database',
    'commit.start',
    'commit.unknown',
    'migrate.prepare',
    'migrate.abort',
  ],
  start(knobs = {}, messageMicros) {
    const always = unknownCommits();
    // Actors that have called others or begun a record, which may have taken effect. A later round may repeat that request.
    const callers = new Set<string>();
    const undisturbed = whileUndisturbed(knobs, messageMicros, (truth) => new FailuresHaveACauseChecker(truth, callers));
    return new JoinedChecker([undisturbed, always], (event) => {
      const body = bodyOf(event);
      if (body.type === 'call.start' || body.type === 'record.start') callers.add(body.actor);
      return always.observe(event) ?? undisturbed.observe(event);
    });
  },
};
