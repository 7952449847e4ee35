import { expect, test } from 'vitest';
import type { Message } from '../../../src/races/plan.js';
import { cachesIn, conflict, holdPoints, namesJournal, profileOf } from './profile.js';

/** A word in capitals begins a command of Redis. */
const messagesOf = (texts: readonly string[]): Message[] =>
  texts.map((given) => {
    const isRedis = /^[A-Z]/.test(given);
    const text = given.toLowerCase();
    const common = { peer: 'store', text, signature: text, occurrence: 1, atMs: 0, isStep: text !== 'begin' };
    return {
      ...common,
      protocol: isRedis ? 'redis' : 'sql',
      keys: isRedis ? text.split(' ').slice(1) : [],
      isWrite: /^(?:insert|update|set|del)/.test(text),
    };
  });

function profile(texts: readonly string[], changed: readonly string[] = []) {
  const request = { name: 'one', method: 'POST', route: 'POST /', hasIdempotencyKey: false, isImported: false };
  const result = { name: 'one', status: 200, body: '', durationMs: 1, messages: messagesOf(texts) };
  return profileOf({ request, result, steps: [], changed, isRepeated: false }, ['users', 'stock', 'totals'], ['in_stock']);
}

test('requests conflict if one writes what the other uses, even through a trigger or a function', () => {
  const reader = profile(['select from totals']);
  expect(conflict(reader, reader)).toBe(false);
  expect(conflict(reader, profile(['update stock set n = 1']))).toBe(false);
  expect(conflict(reader, profile(['update stock set n = 1'], ['stock', 'totals']))).toBe(true);
  expect(conflict(profile(['select report()']), profile(['update stock set n = 1']))).toBe(true);
});

test('a statement that joins a table with a view may read any table', () => {
  expect(conflict(profile(['select from users join in_stock on true']), profile(['update stock set n = 1']))).toBe(true);
});

test('a request with a store may also read the file that another one writes, at any of its steps', () => {
  const [order, upload] = [profile(['select from users', 'update stock set n = 1']), profile([], ['file /app/prices.json'])];
  expect(conflict(order, upload)).toBe(true);
  expect(holdPoints(order, upload)).toHaveLength(2);
});

test('a request is held only where the other can get between two of its steps, and first before its write', () => {
  const order = profile(['select from users', 'begin', 'select from stock', 'update stock set n = 1', 'commit', 'select from users']);
  expect(holdPoints(order, order).map(({ text }) => text)).toEqual(['update stock set n = 1', 'commit']);
});

test.each([
  [['GET user:1', 'select from users', 'SET user:1'], ['redis user:#']],
  [['GET hits', 'SET hits'], []],
  [['GET done:1', 'update stock set n = 1', 'SET done:1'], []],
])('the caches of %j are %j', (texts, caches) => expect(cachesIn([messagesOf(texts)])).toEqual(caches));

test('a key that the next request sets again is no cache, unless it was deleted', () => {
  const fill = ['GET total', 'select from prices', 'SET total'];
  expect(cachesIn([fill, ['GET total']].map(messagesOf))).toEqual(['redis total']);
  expect(cachesIn([fill, fill].map(messagesOf))).toEqual([]);
  expect(cachesIn([fill, ['DEL total', ...fill]].map(messagesOf))).toContain('redis total');
});

test('the names of journals may be in camel case, as Prisma writes them', () => {
  const journals = ['login_attempts', 'LoginAttempt', 'ActivityLog', 'logs'];
  expect([...journals, 'Catalog', 'blogs', 'Auditorium'].filter(namesJournal)).toEqual(journals);
});

test('a request that lists keys meets one that adds a key', () =>
  expect(conflict(profile(['KEYS seat:*']), profile(['SET seat:a']))).toBe(true));
