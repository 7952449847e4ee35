/** An activation does not look for unfinished operations. After a crash, a transfer stays half done while others change its actor. */
import { kelpieBug } from './bug.js';

export const forgottenOperation = kelpieBug({
  id: 'forgotten-operation',
  summary: 'The new owner of an actor serves other calls before its interrupted operation',
  spec: { module: 'KelpieOperations', config: 'NotFirst' },
  violates: 'begun-operations-finish',
  scenarios: ['composed'],
  parts: (correct) => ({ load: async (runtime, held) => ({ ...(await correct.load(runtime, held)), unfinished: [] }) }),
});
