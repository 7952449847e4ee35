import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { MAILBOX_TYPES, Mailboxes } from '../../shared/tickets.js';

export const gracefulDeactivation: CountingInvariant<EventBody> = {
  id: 'graceful-deactivation',
  statement: 'The deactivation of an actor ends only after every accepted call was served or rejected, and no call is still running.',
  kind: 'always',
  spec: 'KelpieActorLifecycle!GracefulDeactivation',
  eventTypes: [...MAILBOX_TYPES, 'deactivate.done'],
  start() {
    const mailboxes = new Mailboxes();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'deactivate.done') return void mailboxes.observe(event);
        const open = mailboxes.openAt(event, body.actor);
        if (open !== undefined) this.comparisons++;
        const [oldest] = open?.values() ?? [];
        if (oldest === undefined) return undefined;
        const expected = `each call that ${body.actor} has accepted is served or rejected before its deactivation ends`;
        return violationAt(event, expected, `it ends with open calls: ${open?.size}`, undefined, [oldest.index]);
      },
    };
  },
};
