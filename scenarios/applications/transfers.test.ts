import { expect, test } from 'vitest';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import type { User } from './application.js';
import { transfers } from './transfers.js';

test('transfers are at rest only when no order is indeterminate', async () => {
  const rejected = new KelpieError('actor-error', 'the call is suspected', { unsure: true });
  const errors = [rejected, rejected, new KelpieError('invalid-argument', 'the transfer was refunded')];
  const user = {
    name: 'order',
    random: { chance: () => false, between: () => 1 },
    actor: () => ({ freeze: () => Promise.resolve(), transfer: () => Promise.reject(errors.shift()) }),
  } as unknown as User;
  const owner = transfers.owner();
  await owner.use?.(user);
  expect([await owner.isAtRest?.(user), await owner.isAtRest?.(user), await owner.isAtRest?.(user)]).toEqual([false, true, true]);
});
