/**
 * A claim checks the capacity against the record of its node as it was read. Claims that share a transaction do not see each other there, so
 * they all take the last place.
 */
import { kelpieBug } from './bug.js';

export const racyRegister = kelpieBug({
  id: 'racy-register',
  summary: 'Concurrent claims exceed the capacity of a node',
  spec: { module: 'KelpieRegistry', config: 'RacyRegister' },
  violates: 'capacity-bounds',
  scenarios: ['registry-capacity'],
  parts: ({ hasRoom }) => ({ hasRoom: (record) => hasRoom(record, 0) }),
});
