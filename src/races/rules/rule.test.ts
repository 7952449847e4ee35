import { expect, test } from 'vitest';
import { UsageError } from '../../core/usage-error.js';
import { checkDefinition } from '../definition.js';
import { isCachedInMemory } from './rule-client.js';
import { breachIn } from './rule.js';
import { readOnly, rowsOfQuery } from './stores.js';

const described = (more: object) => () => checkDefinition({ app: './app.js', requests: {}, ...more });

test.each([
  [{ rules: ['select 1'] }, "'rules' must be like"],
  [{ rules: { a: 'select 1' } }, "the rule 'a' needs either 'always' or 'settled'"],
  [{ rules: { a: { always: 'select 1', settled: 'select 1' } } }, "needs either 'always' or 'settled'"],
  [{ rules: { a: { always: ' ' } } }, "needs either 'always' or 'settled'"],
  [{ rules: { a: { always: 'select 1', hots: 'db' } } }, "the rule 'a' has no field 'hots'"],
  [{ rules: { a: { always: () => true, host: 'db' } } }, "remove 'host'"],
  [{ drainMs: 30_000 }, "'drainMs' must be a number of milliseconds below the grace period of 30000"],
  [{ diskBytes: '64k' }, "'diskBytes' must be a number of bytes"],
])('%j is refused', (more, message) => {
  expect(described(more)).toThrow(UsageError);
  expect(described(more)).toThrow(message);
});

test.each([
  [true, []],
  [[], []],
  [false, ['the function returned false']],
  ['two owners', ['two owners']],
  [
    [{ id: 2n ** 60n }, undefined],
    ['{"id":1152921504606846976}', 'undefined'],
  ],
  [
    [1, 2, 3, 4, 5, 6, 7],
    ['1', '2', '3', '4', '5', 'and 2 more'],
  ],
])('result %# has a meaning', (result, lines) => expect(breachIn(result)).toEqual(lines));

test.each([[undefined], [null], [0], [''], [{ id: 1 }], [[Promise.resolve(true)]]])('the result %j is refused', (result) =>
  expect(() => breachIn(result)).toThrow(/^the function returned /),
);

const sql = { query: () => [{ n: 1 }] };
const stores = readOnly({ db: sql, cache: { command: () => 'ok' }, provider: {} }, () => undefined);

test('a rule may read its stores, and not change them', () => {
  expect(stores['cache']?.command('GET', 'a')).toBe('ok');
  expect(stores['cache']?.command({ count: 'users' })).toBe('ok');
  expect(rowsOfQuery("select * from jobs where kind = 'delete from';", {}, stores)).toEqual([{ n: 1 }]);
  expect(() => stores['cache']?.command('INCR', 'a')).toThrow('a rule may only read');
  expect(() => stores['cache']?.command({ delete: 'users' })).toThrow('a rule may only read');
  expect(() => stores['cache']?.command({ aggregate: 'users', pipeline: [{ $out: 'copy' }] })).toThrow('a rule may only read');
  expect(() => rowsOfQuery('with d as (delete from jobs returning 1) select * from d', {}, stores)).toThrow('a rule may only read');
});

test.each(['select 1; select 2 where false', '-- to do', 'begin'])('the query %j could pass unseen, and is refused', (query) =>
  expect(() => rowsOfQuery(query, {}, stores)).toThrow('a query must be one SELECT'),
);

test('a query needs one SQL server', () => {
  const two = readOnly({ a: sql, b: { query: () => [] } }, () => undefined);
  expect(() => rowsOfQuery('select 1', {}, two)).toThrow("set its 'host' to one of a, b");
  expect(rowsOfQuery('select 1', { host: 'b' }, two)).toEqual([]);
  expect(() => rowsOfQuery('select 1', {}, {})).toThrow('for other stores, write a function');
});

test('work that a second check is spared comes from memory, unless a store has the copy', () => {
  const step = (signature: string, reads: string, writes: string[] = []) =>
    ({ protocol: 'Redis', isStep: true, signature, reads: new Set([reads]), writes: new Set(writes) }) as never;
  const load = step('get price', 'price');
  const lookUp = step('get copy', 'copy');
  const fill = step('set copy', 'copy', ['copy']);
  expect(isCachedInMemory([load], [])).toBe(true);
  expect(isCachedInMemory([load], [load])).toBe(false);
  expect(isCachedInMemory([lookUp, load, fill], [lookUp])).toBe(false);
  expect(isCachedInMemory([lookUp, load, fill], [])).toBe(true);
});
