/**
 * Everything that a commit depends on (values, fencing token, version) is read without a conflict range. Concurrent changes cause no
 * conflict and are overwritten.
 */
import { kelpieBug } from './bug.js';
import { withoutConflictChecks } from './commit-without-conflicts.js';

export const lostUpdate = kelpieBug({
  id: 'lost-update',
  summary: 'Commits ignore concurrent changes to what they have read',
  spec: { module: 'KelpieFDBTransaction', config: 'NoConflictCheck' },
  violates: 'serializable-isolation',
  scenarios: ['stuck-commits', 'lease-handover'],
  parts: ({ commit }) => ({ readValue: (transaction, key) => transaction.snapshot.get(key), commit: withoutConflictChecks(commit) }),
});
