/** A release does not check who holds the actor. A late one takes the actor from the node that has claimed it meanwhile. */
import { kelpieBug } from './bug.js';

export const blindRelease = kelpieBug({
  id: 'blind-release',
  summary: 'A late release takes the actor from the node that holds it by then',
  spec: { module: 'KelpieSingleActivation', config: 'BlindRelease' },
  violates: 'consistent-holder',
  scenarios: ['stuck-commits', 'failing-nodes'],
  parts: () => ({ isPlacedBy: () => true }),
});
