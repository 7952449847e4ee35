/**
 * After a migration an actor has everything that was committed before. The source sends the target the number of commits that it must find.
 */
import { counted } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';
import { staleLoad } from '../../shared/stale-load.js';

interface Numbered {
  readonly commits: number;
  /** Index of the event that said so. */
  readonly event: number;
}

interface CommitNumbers {
  /** The last commit under each token. */
  readonly committed: Map<number, Numbered>;
  /** The last commit that each source reported to its target, by the token of the source. */
  readonly transferred: Map<number, Numbered>;
}

export const noStateLoss: CountingInvariant<EventBody> = {
  id: 'no-state-loss',
  statement:
    'A migrated actor has the state of its last commit: the source tells the target which one it is, and no node loads an older one.',
  kind: 'always',
  spec: 'KelpieMigration!NoStateLoss',
  eventTypes: ['commit.done', 'migrate.transfer', 'activate.load'],
  start() {
    const actors = new Map<string, CommitNumbers>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'commit.done' && body.type !== 'migrate.transfer' && body.type !== 'activate.load') return undefined;
        const { actor, token, stateVersion } = body;
        const { committed, transferred } = actors.getOrInsertComputed(actor, () => ({ committed: new Map(), transferred: new Map() }));
        switch (body.type) {
          case 'commit.done':
            if (stateVersion >= (committed.get(token)?.commits ?? 0)) committed.set(token, { commits: stateVersion, event: event.index });
            return undefined;
          case 'migrate.transfer': {
            transferred.set(token, { commits: stateVersion, event: event.index });
            const last = committed.get(token);
            if (last !== undefined) this.comparisons++;
            if (last === undefined || stateVersion >= last.commits) return undefined;
            return violationAt(
              event,
              `${event.node} sends the target the number of commits of ${actor}: ${last.commits}`,
              `it sends ${stateVersion}`,
              undefined,
              [last.event],
            );
          }
          case 'activate.load':
            for (const [source, sent] of transferred) {
              if (source < token) this.comparisons++;
              if (source >= token || stateVersion >= sent.commits) continue;
              const expected = `${event.node} loads at least ${counted(sent.commits, 'commit')} of ${actor}, as its source reported under token ${source}`;
              return staleLoad(event, body, expected, sent.event);
            }
            return undefined;
        }
      },
    };
  },
};
