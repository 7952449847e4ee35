/** What one actor leaves in a sandbox, in files or in memory, must never reach another one. */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type Invariant } from '../../src/core/invariant.js';

export const sandboxesAreNotShared: Invariant<EventBody> = {
  id: 'sandboxes-are-not-shared',
  statement: 'A sandbox runs the commands of a single actor, from its start to its end.',
  kind: 'always',
  eventTypes: ['sandbox.run'],
  start() {
    const users = new Map<string, { readonly actor: string; readonly event: number }>();
    return {
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'sandbox.run') return undefined;
        const { sandbox, actor } = body;
        const first = users.get(sandbox);
        if (first === undefined) users.set(sandbox, { actor, event: event.index });
        if (first === undefined || first.actor === actor) return undefined;
        return violationAt(event, `sandbox ${sandbox} runs commands of ${first.actor} only`, `it runs one of ${actor}`, undefined, [
          first.event,
        ]);
      },
    };
  },
};
