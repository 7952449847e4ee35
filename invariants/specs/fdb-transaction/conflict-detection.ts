/**
 * A commit must fail if another commit changed what it had read. So commits of an actor that build on each other have increasing database
 * versions.
 */
import { COMMIT_TYPES, type Commit, CommitTracker } from '../../shared/commits.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const conflictDetection: CountingInvariant<EventBody> = {
  id: 'conflict-detection',
  statement: 'A commit is rejected if another commit changed what it had read: commits that build on each other take effect in this order.',
  kind: 'always',
  spec: 'KelpieFDBTransaction!ConflictDetection',
  eventTypes: COMMIT_TYPES,
  start() {
    const commits = new CommitTracker();
    /** Applied commits with known versions, in the order in which they build on each other. */
    const chains = new Map<string, Commit[]>();
    return {
      comparisons: 0,
      observe(event) {
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit === undefined || commit.fate !== 'applied' || commit.version < 0) return undefined;
        const chain = chains.getOrInsertComputed(actor, () => []);
        if (chain.includes(commit)) return undefined;
        // Most commits arrive in order.
        let at = chain.length;
        while (at > 0 && (chain[at - 1] as Commit).stateVersion > commit.stateVersion) at -= 1; // within bounds
        chain.splice(at, 0, commit);
        const [before, after] = [chain[at - 1], chain[at + 1]];
        if (chain.length > 1) this.comparisons++;
        const wrong =
          before !== undefined && before.version >= commit.version
            ? [before, commit]
            : after !== undefined && commit.version >= after.version
              ? [commit, after]
              : [];
        const [first, second] = wrong;
        if (first === undefined || second === undefined) return undefined;
        return violationAt(
          event,
          `commit number ${second.stateVersion} (${second.commit}) of ${actor} takes effect after number ${first.stateVersion}, on which it builds`,
          `it took effect at version ${second.version}, but number ${first.stateVersion} (${first.commit}) at version ${first.version}`,
          undefined,
          [first.event, second.event],
        );
      },
    };
  },
};
