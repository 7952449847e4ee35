/** A node tries only once to remove the name of a trial that has ended. If the database is down then, the name says that the node was lost. */
import { kelpieBug } from './bug.js';

export const blamedForOutage = kelpieBug({
  id: 'blamed-for-outage',
  summary: 'A call that meets two outages of the database is rejected as if it had taken down a node',
  violates: 'no-blame-for-outages',
  scenarios: ['database-outages'],
  parts: () => ({ retryRemoval: () => Promise.resolve() }),
});
