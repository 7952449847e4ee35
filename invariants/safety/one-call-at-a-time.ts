/**
 * A node runs the code of an actor for one call at a time, also when a call was stopped at its deadline and its code has not ended. Its
 * effects on the world outside would mix with those of the next call.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { incarnationOf } from '../bookkeeping/event-keys.js';
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';

export const oneCallAtATime: CountingInvariant<EventBody> = {
  id: 'one-call-at-a-time',
  statement:
    'An actor begins a call only after the code of its previous call has ended, or was abandoned as hung. A stopped call starts no code.',
  kind: 'always',
  eventTypes: ['invoke.start', 'invoke.end', 'invoke.code-end', 'invoke.overrun', 'reminder.fire'],
  start() {
    /** Stopped calls whose code runs, by incarnation and actor, with the event that ended them. */
    const running = new Map<string, number>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'invoke.end':
            if (body.codeRuns === true) running.set(`${incarnationOf(event)} ${body.actor}`, event.index);
            return undefined;
          case 'invoke.code-end':
          case 'invoke.overrun':
            running.delete(`${incarnationOf(event)} ${body.actor}`);
            return undefined;
          case 'invoke.start': {
            const stopped = running.get(`${incarnationOf(event)} ${body.actor}`);
            this.comparisons++;
            if (stopped === undefined) return undefined;
            return violationAt(
              event,
              `${body.actor} begins ${body.request} only after the code of its previous call has ended`,
              'that code still runs',
              undefined,
              [stopped],
            );
          }
          case 'reminder.fire': {
            const stopped = running.get(`${incarnationOf(event)} ${body.actor}`);
            if (stopped === undefined) return undefined;
            return violationAt(event, `${body.actor} starts no code for a call that was stopped`, 'it starts onReminder', undefined, [
              stopped,
            ]);
          }
          default:
            return undefined;
        }
      },
    };
  },
};
