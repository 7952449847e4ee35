/**
 * A client that has sent a message reads it by the name that the agent gave it. A wrong name looks like a deleted agent, which the operation
 * may take for an answer. So this judges the single calls, also those of a repeated request.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { localKey } from '../../shared/event-keys.js';
import { type Checker, type Invariant, type ViolationDetails, violationAt } from '../../../src/core/invariant.js';
import { AGENT_MESSAGES_KEPT } from '../../../src/kelpie/tuning.js';

class MessagesAreFound implements Checker {
  comparisons = 0;
  /** Clients with the agents that they send messages to. Other clients may ask for messages that never were. */
  readonly #senders = new Set<string>();
  readonly #reads = new Map<string, { readonly actor: string; readonly at: number }>();
  /** Agents that may have lost a message for a reason. */
  readonly #excused = new Set<string>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'op.invoke':
        if (body.kind === 'agent message') this.#senders.add(localKey(event, `agents:${(body.args as { readonly agent: string }).agent}`));
        return undefined;
      case 'client.invoke':
        if (body.operation === 'message' && this.#senders.has(localKey(event, body.actor))) {
          this.#reads.set(localKey(event, body.request), { actor: body.actor, at: event.index });
        }
        return undefined;
      case 'agent.delete':
        this.#excused.add(body.actor);
        return undefined;
      case 'message.accept':
        if (body.message > AGENT_MESSAGES_KEPT) this.#excused.add(body.actor);
        return undefined;
      case 'client.answer': {
        const read = this.#reads.get(localKey(event, body.request));
        if (read === undefined || this.#excused.has(read.actor)) return undefined;
        this.comparisons++;
        if (body.code !== 'not-found') return undefined;
        const expected = `${event.node} finds the message that ${read.actor} has accepted, because nobody has deleted the agent`;
        return violationAt(event, expected, 'it gets not-found', undefined, [read.at]);
      }
      default:
        return undefined;
    }
  }
}

export const messagesAreFound: Invariant<EventBody> = {
  id: 'messages-are-found',
  statement: 'The sender of an accepted message can read it until the agent is deleted or has forgotten it for newer ones.',
  kind: 'always',
  eventTypes: ['op.invoke', 'client.invoke', 'client.answer', 'agent.delete', 'message.accept'],
  start: () => new MessagesAreFound(),
};
