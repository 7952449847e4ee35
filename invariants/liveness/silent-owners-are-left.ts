/** After a few forwards without a response a call is looked up again in the registry, or fails. */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../src/core/invariant.js';

/** Forwards of one accepted call to one node that may remain unanswered. The runtime forwards a call at most this often in total. */
const UNANSWERED_MAX = 3;

class SilentOwnersAreLeftChecker implements Checker {
  comparisons = 0;
  /** For the running incarnation of each node: how often it accepted each call, and how often each other node left the call unanswered. */
  readonly #calls = new Map<string, Map<string, { accepted: number; readonly unanswered: Map<string, number> }>>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const { node } = event;
    switch (body.type) {
      case 'kill':
      case 'exit':
        this.#calls.delete(node);
        return undefined;
      case 'request.accept': {
        const calls = this.#calls.get(node) ?? new Map<string, { accepted: number; readonly unanswered: Map<string, number> }>();
        this.#calls.set(node, calls);
        const call = calls.get(body.request) ?? { accepted: 0, unanswered: new Map<string, number>() };
        call.accepted++;
        calls.set(body.request, call);
        return undefined;
      }
      case 'forward.fail': {
        const call = this.#calls.get(node)?.get(body.request);
        if (call === undefined || body.why !== 'timeout') return undefined;
        const times = (call.unanswered.get(body.to) ?? 0) + 1;
        call.unanswered.set(body.to, times);
        const most = UNANSWERED_MAX * call.accepted;
        this.comparisons++;
        if (times <= most) return undefined;
        return violationAt(
          event,
          `${node} forwards ${body.request} at most ${most} times to a node that does not respond`,
          `${body.to} failed to respond ${times} times`,
        );
      }
      default:
        return undefined;
    }
  }
}

export const silentOwnersAreLeft: Invariant<EventBody> = {
  id: 'silent-owners-are-left',
  statement: 'A call is not sent forever to a node that does not respond: it is looked up again in the registry, or it fails.',
  kind: 'always',
  eventTypes: ['kill', 'exit', 'request.accept', 'forward.fail'],
  start: () => new SilentOwnersAreLeftChecker(),
};
