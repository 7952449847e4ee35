/**
 * The commit of a repeated request finds the stored outcome, so a second run has no effect in Kelpie. But it is paid for, and so is every model or
 * service that it asks. Only the first copy of a request may run without a look for the outcome. It may arrive after its repetitions, so a request
 * is judged only if its first copy started before another one was sent.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';

interface Request {
  /** `unknown`: a second copy was sent before the first one started. */
  first: 'sent' | 'started' | 'unknown';
  committed: TraceEvent | undefined;
  /** A node that accepts it twice has got a second copy, which the network may have made. */
  readonly acceptedBy: Set<string>;
}

class ServedCallsDoNotRunAgainChecker implements Checker {
  comparisons = 0;
  /** By id and actor. Requests to different actors may have the same id. */
  readonly #requests = new Map<string, Map<string, Request>>();
  /** Half of the shortest time for which a node keeps outcomes, which leaves room for wrong clocks. */
  #keptMicros = Number.POSITIVE_INFINITY;

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'node.settings':
        this.#keptMicros = Math.min(this.#keptMicros, (body.settings['outcomeKeptMicros'] ?? Number.POSITIVE_INFINITY) / 2);
        return undefined;
      case 'skip':
        // Their outcomes may have expired.
        this.#requests.clear();
        return undefined;
      case 'client.invoke': {
        this.#repeated(body.request);
        const actors = this.#requests.getOrInsertComputed(body.request, () => new Map<string, Request>());
        if (!actors.has(body.actor)) actors.set(body.actor, { first: 'sent', committed: undefined, acceptedBy: new Set() });
        return undefined;
      }
      case 'client.attempt':
        return body.attempt > 1 ? this.#repeated(body.request) : undefined;
      case 'forward.fail':
        return this.#repeated(body.request);
      case 'request.accept': {
        const nodes = this.#requests.get(body.request)?.get(body.actor)?.acceptedBy;
        return nodes?.has(event.node) === true ? this.#repeated(body.request) : void nodes?.add(event.node);
      }
      case 'invoke.end': {
        const request = this.#requests.get(body.request)?.get(body.actor);
        if (request !== undefined && body.commit !== null) request.committed ??= event;
        return undefined;
      }
      case 'invoke.start': {
        const request = this.#requests.get(body.request)?.get(body.actor);
        if (request?.first === 'sent') request.first = 'started';
        const committed = request?.first === 'started' && body.tries === 1 ? request.committed : undefined;
        if (request?.first === 'started') this.comparisons++;
        if (committed === undefined || event.at - committed.at >= this.#keptMicros) return undefined;
        return violationAt(
          event,
          `a repetition of request ${body.request} to ${body.actor} gets the stored outcome`,
          `${event.node} runs '${body.operation}' again`,
          undefined,
          [committed.index],
        );
      }
      default:
        return undefined;
    }
  }

  #repeated(id: string): undefined {
    for (const request of this.#requests.get(id)?.values() ?? []) if (request.first === 'sent') request.first = 'unknown';
  }
}

export const servedCallsDoNotRunAgain: Invariant<EventBody> = {
  id: 'served-calls-do-not-run-again',
  statement: 'A committed request does not run again while its outcome is kept, unless its first copy was late.',
  kind: 'always',
  eventTypes: ['node.settings', 'skip', 'client.invoke', 'client.attempt', 'forward.fail', 'request.accept', 'invoke.start', 'invoke.end'],
  start: () => new ServedCallsDoNotRunAgainChecker(),
};
