/**
 * Commits do not check who holds the actor, so a commit in flight takes effect after its node has lost the actor. They do not check the
 * actor's version either. The correct runtime does so to resolve unknown commits, and would catch most of these commits by accident.
 */
import { kelpieBug } from './bug.js';
import { withoutConflictChecks } from './commit-without-conflicts.js';

export const noFencing = kelpieBug({
  id: 'no-fencing',
  summary: 'Commits of a node that has lost the actor take effect',
  spec: { module: 'KelpieSingleActivation', config: 'NoFencing' },
  scenarios: ['lease-handover', 'without-conflicts', 'without-lease-check', 'zombie-owner'],
  parts: ({ commit }) => ({ fence: () => Promise.resolve(undefined), commit: withoutConflictChecks(commit) }),
});
