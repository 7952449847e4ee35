/** After a call has timed out, the next one begins although the code of the first still runs. */
import { kelpieBug } from './bug.js';

export const callBesideStoppedCode = kelpieBug({
  id: 'call-beside-stopped-code',
  summary: 'The next call of an actor begins while the code of one that timed out still runs',
  violates: 'one-call-at-a-time',
  scenarios: ['slow-calls', 'failing-nodes'],
  parts: () => ({ awaitStoppedCode: () => undefined }),
});
