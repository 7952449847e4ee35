/** The create of an agent is acknowledged while its commit is in flight. The caller never learns that the commit failed. */
import { kelpieBug } from './bug.js';
import { ackBeforeCommit } from './ack-before-commit.js';

export const createAckBeforePersist = kelpieBug({
  id: 'create-ack-before-persist',
  summary: 'The creation of an agent is acknowledged before it is committed',
  spec: { module: 'KelpieAgentService', config: 'AckBeforePersist' },
  violates: 'durable-on-success',
  scenarios: ['agent-durability'],
  parts: ({ commit }) => ({ commit: ackBeforeCommit(commit, 'create') }),
});
