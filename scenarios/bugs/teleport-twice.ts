/** A node that gives an actor away leaves its sandbox running, beside the one on the next node. */
import { kelpieBug } from './bug.js';

export const teleportTwice = kelpieBug({
  id: 'teleport-twice',
  summary: 'The sandbox on the source of a teleport goes on beside the one on the target',
  violates: 'sandboxes-end-with-their-actor',
  scenarios: ['teleport'],
  parts: () => ({ leaveSandbox: () => Promise.resolve() }),
});
