/** A deleted actor stays deleted until a commit writes it again. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Deletion {
  /** Pending commits that delete the state. */
  readonly deleting: Set<string>;
  /** The commit that deleted the state. Undefined once a later commit may have written it again. */
  deletedBy: { readonly commit: string; readonly event: number } | undefined;
  token: number;
}

export const noResurrection: CountingInvariant<EventBody> = {
  id: 'no-resurrection',
  statement: 'A deleted actor stays deleted until a commit writes it again: neither a late deactivation nor an old copy restores it.',
  kind: 'always',
  spec: 'KelpieActorLifecycle!NoResurrection',
  eventTypes: ['commit.start', 'commit.done', 'commit.resolved', 'activate.load'],
  start() {
    const actors = new Map<string, Deletion>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (
          body.type !== 'commit.start' &&
          body.type !== 'commit.done' &&
          body.type !== 'commit.resolved' &&
          body.type !== 'activate.load'
        ) {
          return undefined;
        }
        const actor = actors.getOrInsertComputed(body.actor, () => ({ deleting: new Set<string>(), deletedBy: undefined, token: 0 }));
        switch (body.type) {
          case 'commit.start':
            if (body.stateDeleted) actor.deleting.add(body.commit);
            // The fence rejects the commits of older holders.
            else if (body.state !== null && body.token >= actor.token) actor.deletedBy = undefined;
            return undefined;
          case 'commit.done':
          case 'commit.resolved':
            if (!actor.deleting.delete(body.commit) || (body.type === 'commit.resolved' && !body.applied)) return undefined;
            actor.deletedBy = { commit: body.commit, event: event.index };
            actor.token = body.token;
            return undefined;
          case 'activate.load':
            if (actor.deletedBy !== undefined && body.token > actor.token) this.comparisons++;
            if (actor.deletedBy === undefined || body.state === null || body.token <= actor.token) return undefined;
            return violationAt(
              event,
              `${body.actor} has no state, because commit ${actor.deletedBy.commit} deleted it and no later commit wrote it`,
              `it is loaded with a state (checksum ${body.state}) after commit number ${body.stateVersion}`,
              undefined,
              [actor.deletedBy.event],
            );
        }
      },
    };
  },
};
