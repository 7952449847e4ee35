/**
 * A caller that is overtaken again and again only looks slow to all other invariants. Between two runs of an unfinished operation, the runtime
 * takes calls out of turn on purpose, and those have no `mailbox.turn`.
 */
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { MAILBOX_TYPES, Mailboxes } from '../shared/tickets.js';

export const callsAreNotOvertaken: CountingInvariant<EventBody> = {
  id: 'calls-are-not-overtaken',
  statement: 'An active actor starts its calls in the order in which its node accepted them.',
  kind: 'always',
  eventTypes: [...MAILBOX_TYPES, 'mailbox.turn'],
  start() {
    const mailboxes = new Mailboxes();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'mailbox.turn') return void mailboxes.observe(event);
        const open = mailboxes.openAt(event, body.actor);
        const [[ticket, entered] = []] = open ?? [];
        if ((open?.size ?? 0) > 1) this.comparisons++;
        if (ticket === undefined || ticket >= body.ticket) return undefined;
        const witnesses = [entered?.index, open?.get(body.ticket)?.index];
        return violationAt(
          event,
          `${body.actor} starts its oldest call`,
          `the later call ${body.request} started first`,
          undefined,
          witnesses,
        );
      },
    };
  },
};
