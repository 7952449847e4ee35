/** What checks remember of a call, by its ticket. `kelpie-events.ts` explains tickets. */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from './event-keys.js';
import { PerProcess } from './processes.js';

const ticketOf = (event: TraceEvent): number | undefined => {
  const body = bodyOf(event);
  return 'ticket' in body && typeof body.ticket === 'number' ? body.ticket : undefined;
};

/** Code that was stopped may still emit events, so a call is never forgotten. */
export class ByTicket<State> {
  readonly #states = new PerProcess(() => new Map<number, State>());

  /** Does nothing for an event without a ticket. */
  set(event: TraceEvent, state: State): void {
    const ticket = ticketOf(event);
    if (ticket !== undefined) this.#states.of(event).set(ticket, state);
  }

  get(event: TraceEvent): State | undefined {
    const ticket = ticketOf(event);
    return ticket === undefined ? undefined : this.#states.of(event).get(ticket);
  }
}

type Happened<Type> = Extract<EventBody, { readonly type: Type }> & { readonly event: TraceEvent };

export interface AcceptedCall extends Happened<'request.accept'> {
  readonly failedForwards: Happened<'forward.fail'>[];
}

export const ACCEPTED_TYPES = ['request.accept', 'forward.fail', 'request.answer'] as const;

/** The calls that each process has accepted and not answered. It knows none without a ticket. */
export class AcceptedCalls {
  readonly #open = new PerProcess(() => new Map<number, AcceptedCall>());

  /** Returns the call that an event of `ACCEPTED_TYPES` is about. */
  observe(event: TraceEvent): AcceptedCall | undefined {
    const body = bodyOf(event);
    const ticket = ticketOf(event);
    if (ticket === undefined) return undefined;
    const open = this.#open.of(event);
    if (body.type === 'request.accept') open.set(ticket, { ...body, event, failedForwards: [] });
    const call = open.get(ticket);
    if (body.type === 'forward.fail') call?.failedForwards.push({ ...body, event });
    if (body.type === 'request.answer') open.delete(ticket);
    return call;
  }

  /** Those of the process that emits this event, the oldest first. */
  openAt(event: TraceEvent): AcceptedCall[] {
    return [...this.#open.of(event).values()];
  }
}

export const MAILBOX_TYPES = ['mailbox.enter', 'mailbox.leave', 'activate.drop'] as const;

/** The calls that each activation has accepted, and that have no result yet. */
export class Mailboxes {
  /** By process and actor: the event with which each call has entered, by its ticket. */
  readonly #open = new Map<string, Map<number, TraceEvent>>();

  observe(event: TraceEvent): void {
    const body = bodyOf(event);
    if (body.type === 'mailbox.enter') this.#open.getOrInsertComputed(localKey(event, body.actor), () => new Map()).set(body.ticket, event);
    else if (body.type === 'mailbox.leave') this.#open.get(localKey(event, body.actor))?.delete(body.ticket);
    // Its last commit may still be under way while the next activation serves.
    else if (body.type === 'activate.drop') this.#open.get(localKey(event, body.actor))?.clear();
  }

  /** The oldest first. Undefined if the process has emitted no ticket for the actor, as in a stored trace. */
  openAt(event: TraceEvent, actor: string): ReadonlyMap<number, TraceEvent> | undefined {
    return this.#open.get(localKey(event, actor));
  }
}
