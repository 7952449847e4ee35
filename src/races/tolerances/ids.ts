/**
 * Generated ids may be renamed, as long as every reference is renamed with them. `Comparer` does that for values that look like ids, through
 * `judge/renaming.ts` and `judge/generated-names.ts`. This file adds random tokens that occur in two places, and numbers that may be skipped.
 *
 * Needed by: a service that stores a random token with a user and with a session.
 * Must not hide: a session whose token belongs to no user.
 */
import type { Fact } from '../facts.js';
import { groupedBy, type Leaf, leavesIn, unique } from '../judge/paths.js';
import type { Tolerance } from './tolerance.js';

/** A shorter random string may be equal to another by accident. */
const NAME_LENGTH_MIN = 12;
/** Mongoose counts there how often an array was saved, even with a value that another request has just added. */
const VERSION_KEY = '.__v';

/** The volatile paths whose values occur at another such path. */
function namesIn(facts: readonly Fact[], volatile: ReadonlySet<string>): readonly string[] {
  const mayBeName = ({ path, value }: Leaf): boolean =>
    volatile.has(path) && typeof value === 'string' && value.length >= NAME_LENGTH_MIN && !/^[\d.]*$/.test(value);
  const byValue = groupedBy(leavesIn(facts).filter(mayBeName), ({ value }) => JSON.stringify(value));
  const places = [...byValue.values()].map((leaves) => unique(leaves.map(({ path }) => path)));
  return places.filter((paths) => paths.length > 1).flat();
}

export const ids: Tolerance = {
  id: 'ids',
  learn(rules, { facts }) {
    const volatile = new Set(rules.volatile);
    return { ...rules, names: unique([...rules.names, ...facts.flatMap((ofRun) => namesIn(ofRun, volatile))]) };
  },
  masks: () => (node) => node.path.endsWith(VERSION_KEY),
  allows: (_state, { idPaths = [] }) => idPaths.map((path) => ({ path, why: 'a start that gives way may use up ids' })),
};
