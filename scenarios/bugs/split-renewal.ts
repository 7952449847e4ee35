/**
 * A renewal checks that its claim holds the lease when it reads, and not again when it commits. A late one takes the lease back from the node
 * that holds it by then.
 */
import type { Platform } from '../../src/core/ports.js';
import type { RenewLeases } from '../../src/kelpie/ownership/lease-renewal.js';
import { kelpieBug } from './bug.js';
import { withoutConflicts } from './commit-without-conflicts.js';

const checkingOnlyOnce =
  (renew: RenewLeases): RenewLeases =>
  (runtime, claims) => {
    const { platform } = runtime;
    const transaction: Platform['database']['transaction'] = (options) => withoutConflicts(platform.database.transaction(options));
    const unchecked: unknown = Object.create(platform, { database: { value: { transaction } } });
    return renew(Object.create(runtime, { platform: { value: unchecked } }) as typeof runtime, claims);
  };

export const splitRenewal = kelpieBug({
  id: 'split-renewal',
  summary: 'A late renewal takes effect after another node has taken over the lease',
  spec: { module: 'KelpieLease', config: 'SplitRenewal' },
  violates: 'renewal-requires-ownership',
  scenarios: ['stuck-commits'],
  parts: ({ renew }) => ({ renew: checkingOnlyOnce(renew) }),
});
