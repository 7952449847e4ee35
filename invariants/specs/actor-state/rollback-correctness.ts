/** After a rollback the state in memory is the last committed one. Nothing of the failed invocation remains. */
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Memory {
  committed: number | null;
  /** Index of the event that showed it. */
  event: number;
  /** The state after each pending commit. */
  readonly pending: Map<string, number | null>;
}

const shown = (state: number | null): string =>
  state === null ? 'no state' : state < 0 ? 'a state that cannot be stored' : `a state with checksum ${state}`;

export const rollbackCorrectness: CountingInvariant<EventBody> = {
  id: 'rollback-correctness',
  statement: 'After a failed invocation the state in memory is the last committed one.',
  kind: 'always',
  spec: 'KelpieActorState!RollbackCorrectness',
  eventTypes: ['activate.load', 'commit.start', 'commit.done', 'rollback'],
  start() {
    const memories = new Map<string, Memory>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'activate.load':
            memories.set(localKey(event, body.actor, body.token), {
              committed: body.state,
              event: event.index,
              pending: new Map(),
            });
            return undefined;
          case 'commit.start':
            if (body.state !== null || body.stateDeleted) {
              memories.get(localKey(event, body.actor, body.token))?.pending.set(body.commit, body.state);
            }
            return undefined;
          case 'commit.done': {
            const memory = memories.get(localKey(event, body.actor, body.token));
            const state = memory?.pending.get(body.commit);
            if (memory !== undefined && state !== undefined) Object.assign(memory, { committed: state, event: event.index });
            memory?.pending.clear();
            return undefined;
          }
          case 'rollback': {
            const memory = memories.get(localKey(event, body.actor, body.token));
            if (memory !== undefined && body.state !== undefined) this.comparisons++;
            if (memory === undefined || body.state === undefined || memory.committed === body.state) return undefined;
            return violationAt(
              event,
              `after a rollback (${body.reason}) ${body.actor} has the last committed state in memory: ${shown(memory.committed)}`,
              `it has ${shown(body.state)}`,
              undefined,
              [memory.event],
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
