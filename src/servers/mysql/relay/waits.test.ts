import { expect, test } from 'vitest';
import { deadlockIn, readWaits } from './waits.js';

const edgesOf = (text) =>
  text
    .split(' ')
    .map(([waiter, sign, blocker]) => ({ waiter: Number(waiter), blocker: Number(blocker), kind: sign === '>' ? 'row' : 'metadata' }));

test.each([
  ['1>2 2>3', 'none'],
  ['1>2 2>1 3>1', 'resolving'],
  ['1~2 2~1 1~3', 'resolving'],
  ['1>2 2>1 1>3', 'perhaps'],
  ['1>2 2~1', 'none'],
])('the waits %s are a deadlock: %s', (edges, expected) => {
  expect(deadlockIn(edgesOf(edges))).toBe(expected);
});

test.each([
  ['SHARED_READ GRANTED', 'EXCLUSIVE PENDING', ['2>1']],
  ['EXCLUSIVE PENDING', 'SHARED_READ PENDING', ['2>1']],
  // They have been granted, and their threads have yet to wake.
  ['SHARED_READ GRANTED', 'SHARED_WRITE PENDING', []],
  ['EXCLUSIVE PENDING', 'EXCLUSIVE PENDING', []],
])('of the metadata locks %s and %s, %j wait', async (first, second, expected) => {
  const locks = [first, second].map((lock, at) => ({
    thread: at + 1,
    kind: 'TABLE',
    name: 't',
    type: lock.split(' ')[0],
    status: lock.split(' ')[1],
  }));
  const admin = { run: (sql) => Promise.resolve(sql.includes('metadata_locks') ? locks : []) };
  expect((await readWaits(admin, [2])).map(({ waiter, blocker }) => `${waiter}>${blocker}`)).toEqual(expected);
});
