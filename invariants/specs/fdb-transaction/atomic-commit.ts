/**
 * The stored state and the stored number of commits come from the same commit. An activation reads both. The commits under its token
 * continue from this number without a gap.
 */
import { COMMIT_TYPES, CommitTracker } from '../../shared/commits.js';
import { counted } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

/** How many commits without a change of the state are searched for the previous state. */
const LOOK_BACK_MAX = 1_000;

const stateText = (state: number | null): string => (state === null ? 'no state' : `a state with checksum ${state}`);

export const atomicCommit: CountingInvariant<EventBody> = {
  id: 'atomic-commit',
  statement: 'Commits are atomic: the stored state and the stored number of commits always come from the same commit.',
  kind: 'always',
  spec: 'KelpieFDBTransaction!AtomicCommit',
  eventTypes: [...COMMIT_TYPES, 'activate.load'],
  start() {
    const commits = new CommitTracker();
    /** States that activations have read, by commit number. */
    const known = new Map<string, Map<number, number | null>>();
    /** The number that the next commit under each token must have. */
    const next = new Map<string, number>();
    /** The possible states after this many commits. Undefined if unknown. */
    const possible = (actor: string, stateVersion: number): ReadonlySet<number | null> | undefined => {
      const own = [...commits.of(actor).values()].filter(({ fate }) => fate !== 'refused');
      const states = new Set<number | null>();
      for (let number = stateVersion, steps = 0; steps < LOOK_BACK_MAX; number -= 1, steps += 1) {
        const read = known.get(actor)?.get(number);
        if (read !== undefined) return states.add(read);
        if (number === 0) return states.add(null);
        const candidates = own.filter((commit) => commit.stateVersion === number);
        if (candidates.length === 0) return undefined;
        for (const { state } of candidates) if (state !== 'unchanged') states.add(state);
        if (candidates.every(({ state }) => state !== 'unchanged')) return states;
      }
      return undefined;
    };
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const body = bodyOf(event);
        if (body.type === 'activate.load') {
          const { actor, token, stateVersion, state } = body;
          next.set(`${actor} ${token}`, stateVersion + 1);
          const states = possible(actor, stateVersion);
          known.getOrInsertComputed(actor, () => new Map<number, number | null>()).set(stateVersion, state);
          if (states !== undefined) this.comparisons++;
          if (states === undefined || states.has(state)) return undefined;
          return violationAt(
            event,
            `after ${counted(stateVersion, 'commit')} ${actor} has ${[...states].map(stateText).join(' or ')}`,
            `it has ${stateText(state)}`,
            undefined,
            [...commits.of(actor).values()].filter((commit) => commit.stateVersion === stateVersion).map((commit) => commit.event),
          );
        }
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit === undefined) return undefined;
        const claim = `${actor} ${commit.token}`;
        if (commit.fate === 'applied') next.set(claim, commit.stateVersion + 1);
        const expected = next.get(claim);
        if (commit.fate === 'open' && expected !== undefined) this.comparisons++;
        if (commit.fate !== 'open' || expected === undefined || expected === commit.stateVersion) return undefined;
        return violationAt(
          event,
          `the next commit of ${actor} under token ${commit.token} is number ${expected}`,
          `${commit.commit} is number ${commit.stateVersion}`,
          undefined,
          [...commits.of(actor).values()].filter((other) => other.stateVersion === expected - 1).map((other) => other.event),
        );
      },
    };
  },
};
