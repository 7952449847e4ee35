/**
 * A migration that fails before the move is not rolled back. The source has stopped the actor, the target does not start it, and the source
 * keeps the lease.
 */
import { kelpieBug } from './bug.js';

export const migrationNoAbort = kelpieBug({
  id: 'migration-no-abort',
  summary: 'A failed migration leaves the actor stopped on both nodes',
  spec: { module: 'KelpieMigration', config: 'NoAbort' },
  violates: 'migration-rollback',
  scenarios: ['failing-links', 'failing-commits', 'migration'],
  parts: ({ migrate }) => ({ migrate: (steps) => migrate({ ...steps, abort: () => {} }) }),
});
