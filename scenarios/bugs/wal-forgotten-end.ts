/** A recovery takes the result from the record that ends an entry, but not the status. Operations that had ended are replayed. */
import { kelpieBug } from './bug.js';

export const walForgottenEnd = kelpieBug({
  id: 'wal-forgotten-end',
  summary: 'Log entries that have ended are pending again after a restart',
  violates: 'no-zombie-complete',
  scenarios: ['wal-recovery'],
  parts: ({ wal }) => ({ wal: { ...wal, recoverEnd: (entry, { result }) => ({ ...entry, result }) } }),
});
