/** Before a node stops in order it answers every call that it accepted, if only with `shutting-down`. */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from '../bookkeeping/event-keys.js';
import { listed } from '../bookkeeping/message-text.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../src/core/invariant.js';

class ShutdownAnswersCallsChecker implements Checker {
  comparisons = 0;
  /** Open requests of each process, with how many responses each needs. */
  readonly #open = new Map<string, Map<string, number>>();
  /** The event that accepted each of them. */
  readonly #accepted = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const { node } = event;
    const owner = localKey(event);
    switch (body.type) {
      case 'kill':
        this.#open.delete(owner);
        return undefined;
      case 'request.accept':
      case 'request.answer': {
        const open = this.#open.get(owner) ?? new Map<string, number>();
        this.#open.set(owner, open);
        const times = (open.get(body.request) ?? 0) + (body.type === 'request.accept' ? 1 : -1);
        if (body.type === 'request.answer') this.comparisons++;
        if (times < 0) return violationAt(event, `${node} responds to ${body.request} as often as it accepted it`, 'it responds again');
        if (times === 0) {
          open.delete(body.request);
          this.#accepted.delete(`${node} ${body.request}`);
        } else {
          open.set(body.request, times);
          this.#accepted.set(`${node} ${body.request}`, event.index);
        }
        return undefined;
      }
      case 'exit': {
        // Another process has taken the name of the node, and this one has not stopped yet.
        if ('isReplaced' in body) return undefined;
        const unanswered = [...(this.#open.get(owner)?.keys() ?? [])];
        this.#open.delete(owner);
        if (unanswered.length === 0) return undefined;
        return violationAt(
          event,
          `${node} responds to every accepted call before it stops`,
          `calls without a response (${unanswered.length}): ${listed(unanswered)}`,
          undefined,
          unanswered.map((request) => this.#accepted.get(`${node} ${request}`)),
        );
      }
      default:
        return undefined;
    }
  }
}

export const shutdownAnswersCalls: Invariant<EventBody> = {
  id: 'shutdown-answers-calls',
  statement: 'A node responds to each accepted call at most once, and to all of them before a graceful shutdown ends.',
  kind: 'always',
  eventTypes: ['kill', 'exit', 'request.accept', 'request.answer'],
  start: () => new ShutdownAnswersCallsChecker(),
};
