import { expect, test } from 'vitest';
import { conflict } from './access.js';
import { profileSending } from './fixtures/messages.js';
import { likeliestOfEachRoute } from './trials/concurrent/likelihood.js';
import { holdPoints } from './trials/concurrent/pairs.js';

test('requests conflict if one writes what the other uses, even through a trigger or a function', () => {
  const reader = profileSending(['select from totals']);
  expect(conflict(reader, reader)).toBe(false);
  expect(conflict(reader, profileSending(['update stock set n = 1']))).toBe(false);
  expect(conflict(reader, profileSending(['update stock set n = 1'], ['stock', 'totals']))).toBe(true);
  expect(conflict(profileSending(['select report()']), profileSending(['update stock set n = 1']))).toBe(true);
});

test('a statement that joins a table with a view may read any table', () => {
  expect(conflict(profileSending(['select from users join in_stock on true']), profileSending(['update stock set n = 1']))).toBe(true);
});

test('only a write reaches other tables through the trigger of a table', () => {
  const restock = profileSending(['update stock set n = 1']);
  expect(conflict(profileSending(['insert into entries values (1)']), restock)).toBe(true);
  expect(conflict(profileSending(['select from entries']), restock)).toBe(false);
});

test('a request with a store may also read the file that another one writes, at any of its steps', () => {
  const order = profileSending(['select from users', 'update stock set n = 1']);
  const upload = profileSending([], ['file /app/prices.json']);
  expect(conflict(order, upload)).toBe(true);
  expect(holdPoints(order, upload)).toHaveLength(2);
});

test('a request is held only where the other can get between two of its steps, and first before its write', () => {
  const order = profileSending([
    'select from users',
    'begin',
    'select from stock',
    'update stock set n = 1',
    'commit',
    'select from users',
  ]);
  expect(holdPoints(order, order).map(({ text }) => text)).toEqual(['update stock set n = 1', 'commit']);
});

test('a request that lists keys meets one that adds a key', () =>
  expect(conflict(profileSending(['KEYS seat:*']), profileSending(['SET seat:a']))).toBe(true));

test('a write after a read without a lock is the likeliest race, and an insert without a unique index most of all', () => {
  const requests = {
    locked: ['select from stock for update', 'update stock set n = 1'],
    guarded: ['select from users', 'insert into users values (1)'],
    update: ['select from stock', 'update stock set n = 1'],
    insert: ['select from stock', 'insert into stock values (1)'],
  };
  const profiles = Object.entries(requests).map(([route, texts]) => ({ ...profileSending(texts), route }));
  expect(likeliestOfEachRoute(profiles).map(({ route }) => route)).toEqual(['insert', 'update', 'guarded', 'locked']);
});
