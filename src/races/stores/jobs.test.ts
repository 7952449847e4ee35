import { expect, test } from 'vitest';
import { withBossJob } from './postgres/pg-boss.js';
import { bullPrefixOf } from './redis/bull.js';

test('a job of pg-boss counts with its name, data and state, and its bookkeeping does not', () => {
  const row = { id: 'a', name: 'mail', data: { to: 'ann' }, state: 'completed', retry_count: 1 };
  expect(withBossJob(['pgboss/job', row])).toEqual([
    ['pgboss/job', { job: 'mail', data: { to: 'ann' }, jobState: 'completed' }, { jobState: 'completed' }],
  ]);
  expect(withBossJob(['pgboss/job', { ...row, name: '__pgboss__send-it' }])).toEqual([]);
  expect(withBossJob(['pgboss/version', { version: 24 }])).toEqual([]);
  for (const table of ['job', 'pgboss/schedule']) expect(withBossJob([table, row])).toEqual([[table, row]]);
});

test.each([
  ['shop:mail:meta', true, 'shop:mail:'],
  ['bull:mail:id', false, 'bull:mail:'],
  ['shop:user:meta', false, undefined],
  ['shop:user:id', false, undefined],
])('the key %s, with the fields of BullMQ: %s, belongs to the queue %s', (key, hasFields, prefix) =>
  expect(bullPrefixOf(key, () => hasFields)).toBe(prefix),
);
