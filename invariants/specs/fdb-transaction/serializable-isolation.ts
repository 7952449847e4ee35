/**
 * The commits of an actor form a chain: each builds on exactly one other, which an activation loaded or the previous commit wrote. Two
 * commits that build on the same one are a lost update, and so is a commit that the next activation does not find. A commit that was
 * declared lost is not part of the chain, so nobody may read its writes (Adya's aborted read).
 */
import { COMMIT_TYPES, type Commit, CommitTracker } from '../../shared/commits.js';
import { counted } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';
import { LostWrites } from '../../shared/lost-writes.js';
import { CONTENT_TYPES } from '../../shared/store-contents.js';
import { staleLoad } from '../../shared/stale-load.js';

export const serializableIsolation: CountingInvariant<EventBody> = {
  id: 'serializable-isolation',
  statement: 'The commits of an actor take effect one after the other, each on the result of the previous one: no update is lost.',
  kind: 'always',
  spec: 'KelpieFDBTransaction!SerializableIsolation',
  eventTypes: [...new Set([...COMMIT_TYPES, ...CONTENT_TYPES])],
  start() {
    const commits = new CommitTracker();
    /** The applied commits of each actor by number. */
    const orders = new Map<string, Map<number, Commit>>();
    /** The newest activation of each actor, and how many commits it found. */
    const loads = new Map<string, { readonly token: number; readonly stateVersion: number; readonly event: number }>();
    const lostWrites = new LostWrites();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const lost = lostWrites.observe(event);
        if (lost !== undefined && body.type === 'kv.read') {
          const expected = `no invocation of ${body.actor} builds on ${lost.commit}, which was declared lost`;
          return violationAt(event, expected, `it reads what that commit wrote to key ${body.key}`, undefined, [lost.event]);
        }
        if (body.type === 'activate.load') {
          const { actor, token, stateVersion } = body;
          if ((loads.get(actor)?.token ?? -1) < token) loads.set(actor, { token, stateVersion, event: event.index });
          const missed = [...commits.of(actor).values()].find(
            (commit) => commit.fate === 'applied' && commit.token < token && commit.stateVersion > stateVersion,
          );
          if (missed === undefined) return undefined;
          const expected = `the activation under token ${token} loads at least ${counted(missed.stateVersion, 'commit')} of ${actor}, up to ${missed.commit}`;
          return staleLoad(event, body, expected, missed.event);
        }
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit === undefined || commit.fate !== 'applied') return undefined;
        const order = orders.getOrInsertComputed(actor, () => new Map<number, Commit>());
        const other = order.getOrInsertComputed(commit.stateVersion, () => commit);
        this.comparisons++;
        if (other.commit !== commit.commit) {
          return violationAt(
            event,
            `only one commit of ${actor} has number ${commit.stateVersion}`,
            `${other.commit} and ${commit.commit} have this number`,
            undefined,
            [other.event],
          );
        }
        const load = loads.get(actor);
        if (load === undefined || commit.token >= load.token || commit.stateVersion <= load.stateVersion) return undefined;
        const expected = `the activation under token ${load.token} found all commits of ${actor} under older tokens (${load.stateVersion})`;
        return violationAt(event, expected, `${commit.commit} took effect as number ${commit.stateVersion}`, undefined, [load.event]);
      },
    };
  },
};
