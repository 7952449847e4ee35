/** An activation that cannot read the state of its actor starts with the initial state. The next commit overwrites the real one. */
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { EMPTY_HEAD } from '../../src/kelpie/storage/records.js';
import { kelpieBug } from './bug.js';

export const defaultStateOnReadError = kelpieBug({
  id: 'default-state-on-read-error',
  summary: 'An activation that cannot read the state starts with the initial state',
  spec: { module: 'KelpieAgentService', config: 'DefaultOnReadError' },
  scenarios: ['agent-loop', 'kv-state-atomicity', 'sandbox-pools', 'without-conflicts', 'without-fence'],
  parts: ({ load }) => ({
    async load(runtime, held) {
      try {
        return await load(runtime, held);
      } catch (error) {
        if (!(error instanceof KelpieError) || error.code === 'corrupted') throw error;
        return { head: EMPTY_HEAD, text: undefined, checksum: null };
      }
    },
  }),
});
