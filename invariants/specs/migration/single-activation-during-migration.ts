/** The source stops the actor before the target starts it, and the target uses a newer token. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const singleActivationDuringMigration: CountingInvariant<EventBody> = {
  id: 'single-activation-during-migration',
  statement: 'During a migration an actor is active on at most one node: the source stops it before the target starts it.',
  kind: 'always',
  spec: 'KelpieMigration!SingleActivationDuringMigration',
  eventTypes: ['migrate.stop', 'migrate.start', 'invoke.start', 'activate.load'],
  start() {
    /** The token under which each migration stopped its actor. */
    const stopped = new Map<string, number>();
    /** All such tokens of each actor, with the events that ended them. */
    const endedTokens = new Map<string, Map<number, number>>();
    /** The latest migration target of each actor, with the token of the source. */
    const targets = new Map<string, { readonly token: number; readonly node: string; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'migrate.stop':
            stopped.set(body.migration, body.token);
            endedTokens.set(body.actor, (endedTokens.get(body.actor) ?? new Map<number, number>()).set(body.token, event.index));
            return undefined;
          case 'migrate.start': {
            const token = stopped.get(body.migration);
            this.comparisons++;
            if (token === undefined) {
              return violationAt(
                event,
                `${event.node} starts ${body.actor} only after the source of ${body.migration} has stopped it`,
                'the source has not stopped it',
              );
            }
            targets.set(body.actor, { token, node: event.node, event: event.index });
            return undefined;
          }
          case 'activate.load': {
            const target = targets.get(body.actor);
            if (target === undefined || target.node !== event.node || body.token > target.token) return undefined;
            return violationAt(
              event,
              `${event.node} loads ${body.actor} under a token above ${target.token}, the token of the source`,
              `it loads it under token ${body.token}`,
              undefined,
              [target.event],
            );
          }
          case 'invoke.start': {
            const stop = endedTokens.get(body.actor)?.get(body.token);
            if (endedTokens.has(body.actor)) this.comparisons++;
            if (stop === undefined) return undefined;
            const expected = `no node serves ${body.actor} under token ${body.token} after it was stopped for a migration`;
            return violationAt(event, expected, `${event.node} starts ${body.operation} under it`, undefined, [stop]);
          }
          default:
            return undefined;
        }
      },
    };
  },
};
