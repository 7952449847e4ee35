import { expect, test } from 'vitest';
import type { User } from './application.js';
import { OPENING, transfers } from './transfers.js';

test.each([
  [0, undefined],
  [7, 'a transfer has stayed half done while nobody called'],
])('transfers with %i missing are at rest only if that is 0, even if a later call would finish them', async (missing, finding) => {
  const total = 2 * OPENING;
  const wallet = (id) => ({
    freeze: async () => {},
    balance: async () => OPENING - (id === 'ann' ? missing : 0),
    total: async () => total,
  });
  const user = { name: 'order', actor: (_, id) => wallet(id) } as unknown as User;
  const owner = transfers.owner();
  expect(await owner.isAtRest?.(user)).toBe(missing === 0);
  expect(await owner.audit(user)).toBe(finding);
});
