/** A request that creates something is raced where the description alone would not show its race. */
// @module-tag slow
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

function search(SERVICE: string, BUG: string, more: object) {
  const schema = `create table carts (id serial, owner text ${BUG ? '' : 'unique'}); create table lines (cart int);
    create table members (key text primary key, name text unique)`;
  const definition = { app: './fixtures/creations.js', env: { SERVICE, BUG }, hosts: { db: postgres({ schema }) }, instances: 1, ...more };
  return searchHere(definition, import.meta.filename, 'concurrent');
}

const ADD = ['POST', '/lines', {}];

test.each([
  ['cart', { setUp: [ADD], requests: { add: ADD } }, 'On the data from before request 1 of setUp, add was held before `insert into carts'],
  ...fullOnly(
    ['clock', { requests: { join: ['PUT', '/members/m2'] } }, 'join ran together with join .../a2'],
    ['position', { requests: { join: ['POST', '/members', { name: 'ann' }] } }, 'while join + {"name":"bnn"} ran'],
  ),
])('the service %s fails with its bug, and passes without it', async (service, more, how) => {
  expect((await search(service, '1', more)).findings).toContainEqual(
    expect.objectContaining({ level: 'error', how: expect.stringContaining(how) }),
  );
  const { findings, tried } = await search(service, '', more);
  expect(findings).toEqual([]);
  expect(tried.pairs).toBe(2);
});
