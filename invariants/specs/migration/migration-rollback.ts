/**
 * A migration never leaves its actor stopped. If it fails before the move, the source activates the actor again or releases the claim.
 * After the move it cannot be reverted. An actor that is still stopped some time after healing is a violation, unless its node died.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { localKey } from '../../shared/event-keys.js';
import { endsProcess } from '../../shared/processes.js';
import { TimeSinceHeal, TIME_SINCE_HEAL_TYPES } from '../../shared/time-since-heal.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Stopped {
  readonly actor: string;
  event: TraceEvent;
  migration: 'running' | 'aborted';
}

/** Longer than any time-out of a step of a migration, and of an activation. */
const STOPPED_MICROS_MAX: Micros = 60_000_000;

export const migrationRollback: CountingInvariant<EventBody> = {
  id: 'migration-rollback',
  statement: 'A migration that fails before the move leaves the actor on its source, and after the move it is not reverted.',
  kind: 'always',
  spec: 'KelpieMigration!MigrationRollback',
  eventTypes: [
    'migrate.stop',
    'migrate.move',
    'migrate.abort',
    'migrate.redirect',
    'activate.start',
    'activate.drop',
    'claim.release',
    'claim.release-void',
    'claim.release-fail',
    'request.accept',
    ...TIME_SINCE_HEAL_TYPES,
  ],
  start() {
    /** The event that moved each migration. */
    const moved = new Map<string, number>();
    /** Actors that are stopped for a migration, by incarnation of the source and actor. */
    const stopped = new Map<string, Stopped>();
    const sinceHeal = new TimeSinceHeal();
    /** Reports an actor that has been stopped for too long. */
    const judge = (ageOf: (sinceMicros: Micros) => Micros): ViolationDetails | undefined => {
      for (const { actor, event, migration } of stopped.values()) {
        if (ageOf(event.at) < STOPPED_MICROS_MAX) continue;
        return violationAt(
          event,
          `${actor} is activated again, released or moved`,
          `it is still stopped, and its migration is ${migration}`,
        );
      }
      return undefined;
    };
    return {
      comparisons: 0,
      observe(event) {
        sinceHeal.observe(event);
        const body = bodyOf(event);
        if (endsProcess(event)) {
          for (const key of stopped.keys()) if (key.startsWith(localKey(event))) stopped.delete(key);
          return undefined;
        }
        switch (body.type) {
          case 'request.accept':
            // A client waits for an actor, so the run may never reach its end.
            return judge((sinceMicros) => sinceHeal.until(event.at, sinceMicros));
          case 'migrate.stop': {
            const key = localKey(event, body.actor);
            const earlier = stopped.get(key);
            stopped.set(key, { actor: body.actor, event, migration: 'running' });
            this.comparisons++;
            if (earlier?.migration !== 'running') return undefined;
            return violationAt(
              event,
              `${body.actor} is activated again or moved before its next migration stops it`,
              'it is still stopped',
              undefined,
              [earlier.event.index],
            );
          }
          case 'migrate.move':
            moved.set(body.migration, event.index);
            return undefined;
          case 'migrate.abort': {
            const one = stopped.get(localKey(event, body.actor));
            if (one !== undefined) Object.assign(one, { migration: 'aborted', event });
            const move = moved.get(body.migration);
            this.comparisons++;
            if (move === undefined) return undefined;
            return violationAt(
              event,
              `${body.migration} has moved ${body.actor}, so it completes`,
              `it is aborted (${body.code})`,
              undefined,
              [move],
            );
          }
          case 'activate.start':
          case 'claim.release':
          case 'claim.release-void':
          case 'claim.release-fail':
          case 'migrate.redirect':
          case 'activate.drop':
            stopped.delete(localKey(event, body.actor));
            return undefined;
          default:
            return undefined;
        }
      },
      finish() {
        return sinceHeal.ended ? judge((sinceMicros) => sinceHeal.untilEnd(sinceMicros)) : 'unknown';
      },
    };
  },
};
