/**
 * What the description lists under `ignore` is never compared. The same holds for a source that keeps growing without any request, unless
 * `polls.ts` can tell those items from the others.
 *
 * Needed by: a service whose team does not care about `users.last_seen`.
 * Must not hide: a lost update of `users.coins`.
 */
import { matcherOf } from '../judge/paths.js';
import type { Tolerance } from './tolerance.js';

/** It means files, but the path of a field named `log` would match it too. */
const LOG_FILE = 'file *.log';

export const ignored: Tolerance = {
  id: 'ignored',
  skips(rules) {
    const isIgnored = matcherOf(rules.ignored);
    return ([source], pattern) => isIgnored(source) || isIgnored(pattern);
  },
  masks(rules) {
    const isIgnored = matcherOf(rules.ignored.filter((pattern) => pattern !== LOG_FILE));
    return ({ path }) => isIgnored(path);
  },
};
