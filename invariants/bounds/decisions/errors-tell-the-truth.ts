/** Clients retry most errors, so a wrong code changes no result. But operators and callers act on it. */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { limits, REAL_CAPACITIES } from '../../../src/kelpie/tuning.js';
import { localKey } from '../../shared/event-keys.js';
import { ByTicket } from '../../shared/tickets.js';
import { NodeSettings } from '../../shared/node-settings.js';

interface Run {
  readonly start: TraceEvent;
  readonly tries: number;
  /** It may pass on any error of the actor that it has called. Without a ticket, that is assumed. */
  hasFailedCall: boolean;
  isDropped: boolean;
  /** It is rolled back if it would have an effect. */
  readonly onlyReads: boolean;
}

class ErrorsTellTheTruthChecker implements Checker {
  comparisons = 0;
  readonly #nodes = new NodeSettings();
  /** By incarnation, actor and token. */
  readonly #runs = new Map<string, Run>();
  readonly #byTicket = new ByTicket<Run>();
  /** By incarnation, actor and request. */
  readonly #byRequest = new Map<string, Run>();
  readonly #stopping = new Set<string>();
  /** Codes with the request or the actor for which some node had a cause. Other nodes pass them on. */
  readonly #explained = new Set<string>();
  readonly #hops = new Map<string, number>();
  readonly #activations = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'node.stop':
        return void this.#stopping.add(localKey(event));
      case 'forward':
        return void this.#hops.set(body.request, Math.max(body.hops, this.#hops.get(body.request) ?? 0));
      case 'activate.start':
        return void this.#activations.set(body.actor, (this.#activations.get(body.actor) ?? 0) + 1);
      case 'activate.fail':
        return void this.#explained.add(`${body.code} ${body.actor}`);
      case 'invoke.start': {
        const run = {
          start: event,
          tries: body.tries,
          hasFailedCall: body.ticket === undefined,
          isDropped: false,
          onlyReads: body.onlyReads === true,
        };
        this.#byTicket.set(event, run);
        this.#byRequest.set(localKey(event, body.actor, body.request), run);
        return void this.#runs.set(localKey(event, body.actor, body.token), run);
      }
      case 'request.duplicate':
      case 'call.end': {
        const run = body.type === 'call.end' ? this.#byTicket.get(event) : this.#byRequest.get(localKey(event, body.actor, body.request));
        if (run !== undefined) run.hasFailedCall ||= body.type === 'call.end' ? body.outcome !== 'ok' : body.how === 'late';
        return undefined;
      }
      case 'activate.drop': {
        const run = this.#runs.get(localKey(event, body.actor, body.token));
        if (run !== undefined) run.isDropped = true;
        return undefined;
      }
      case 'invoke.end': {
        const run = body.outcome === 'ok' ? undefined : this.#runs.get(localKey(event, body.actor, body.token));
        if (run === undefined) return undefined;
        this.#explained.add(`${body.outcome} ${body.request}`);
        this.comparisons++;
        return untrue(event, body.request, body.outcome, this.#objectionToEnd(event, body.outcome, run), run.start);
      }
      case 'request.refuse':
        return this.#judgeResponse(event, body, body.code);
      case 'request.answer':
        return body.outcome === 'ok' ? undefined : this.#judgeResponse(event, body, body.outcome);
      default:
        return this.#nodes.observe(event);
    }
  }

  #objectionToEnd(event: TraceEvent, code: string, run: Run): string | false {
    if (code === 'ended') return !run.isDropped && !run.onlyReads && !this.#stopping.has(localKey(event)) && 'its activation goes on';
    if (code === 'timeout') return run.isDropped && 'its activation was dropped, so it can run elsewhere';
    if (code !== 'transaction-conflict' || run.hasFailedCall) return false;
    // A transaction that has run out of time is not retried.
    const hasTime = event.at - run.start.at < this.#nodes.of(event, 'storeMicros') / 2;
    return hasTime && run.tries < limits.CONFLICT_TRIES_MAX && `it has had only ${run.tries} of ${limits.CONFLICT_TRIES_MAX} runs`;
  }

  #judgeResponse(event: TraceEvent, { actor, request }: Record<'actor' | 'request', string>, code: string): ViolationDetails | undefined {
    if (this.#explained.has(`${code} ${request}`) || this.#explained.has(`${code} ${actor}`)) return undefined;
    this.#explained.add(`${code} ${request}`);
    const objections: Readonly<Record<string, string | false>> = {
      'shutting-down': !this.#stopping.has(localKey(event)) && 'the node is not stopping',
      'not-owner': (this.#hops.get(request) ?? 0) < this.#nodes.of(event, 'hops') && 'the call has hops left',
      'actor-deactivated': (this.#activations.get(actor) ?? 0) < REAL_CAPACITIES.activationsPerCall && 'the actor can be activated again',
    };
    if (code in objections) this.comparisons++;
    return untrue(event, request, code, objections[code] ?? false);
  }
}

function untrue(
  event: TraceEvent,
  request: string,
  code: string,
  objection: string | false,
  start?: TraceEvent,
): ViolationDetails | undefined {
  if (objection === false) return undefined;
  return violationAt(event, `the outcome of ${request} says what has happened`, `it is '${code}', but ${objection}`, undefined, [
    start?.index,
  ]);
}

export const errorsTellTheTruth: Invariant<EventBody> = {
  id: 'errors-tell-the-truth',
  statement:
    'Even under faults, a call fails for a shutdown, a deactivation, too many hops or too many conflicts only if that has happened.',
  kind: 'always',
  eventTypes: [
    'node.settings',
    'node.stop',
    'forward',
    'activate.start',
    'activate.fail',
    'activate.drop',
    'invoke.start',
    'invoke.end',
    'call.end',
    'request.duplicate',
    'request.refuse',
    'request.answer',
  ],
  start: () => new ErrorsTellTheTruthChecker(),
};
