/** A state is judged once the service has settled. Each way to recover passes, and fails when it is broken. */
// @module-tag slow
import http from 'node:http';
import { expect, test } from 'vitest';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const schema = `create table orders (id serial primary key, status text, at timestamptz default now());
  create table stock as select 100 n`;
const provider = () => void http.createServer((_request, response) => response.end('{}')).listen(80);
const requests = { order: ['POST', '/'], orders: ['GET', '/'] };

async function found(kind: string, SERVICE: string, BUG: string) {
  const hosts = { db: postgres({ schema }), provider };
  const definition = { app: './fixtures/recovery.js', env: { SERVICE, BUG }, hosts, requests, instances: 1 };
  const { findings } = await searchHere(definition, import.meta.filename, kind);
  return findings.map(({ level, id }) => `${level} ${id}`);
}

test.each([
  ['sweep', 'partial-write'],
  ['start', 'partial-write'],
  ['hourly', 'partial-write'],
  ['refund', 'unsafe-recovery'],
  ['lease', 'partial-write'],
  ['outbox', 'partial-write'],
])('a kill is no finding for the service %s, unless its recovery is broken', { tags: 'full' }, async (service, kind) => {
  expect(await found('kill', service, '')).toEqual([]);
  expect(await found('kill', service, '1')).toContain(`error ${kind}/order`);
});

test.each(['minute', 'minutes'])('a timer does not hide a race: %s', { tags: 'full' }, async (service) => {
  expect(await found('concurrent', service, '1')).toEqual(['error lost-update/order']);
  expect(await found('concurrent', service, '')).toEqual([]);
});

test('a GET may see the states that a request passes through', { tags: 'full' }, async () =>
  expect(await found('concurrent', 'sweep', '')).toEqual([]),
);
