/** A read treats every error of the database as a missing key. */
import { DatabaseError } from '../../src/core/ports.js';
import { kelpieBug } from './bug.js';

export const readFaultAsAbsent = kelpieBug({
  id: 'read-fault-as-absent',
  summary: 'A failed read is treated as a missing key',
  violates: 'transaction-atomicity',
  scenarios: ['failing-commits', 'agent-durability'],
  parts: ({ readValue }) => ({
    async readValue(transaction, key) {
      try {
        return await readValue(transaction, key);
      } catch (error) {
        if (error instanceof DatabaseError) return undefined;
        throw error;
      }
    },
  }),
});
