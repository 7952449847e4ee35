/**
 * The verdict on a service follows from what it does. Each is searched once, with a name that suggests that its data does not matter. The rules
 * themselves are tested on data, in `src/races/tolerances/`.
 */
// @module-tag full
import http from 'node:http';
import { expect, test } from 'vitest';
import { postgres } from '../../src/servers/postgres/server.js';
import { redis } from '../../src/servers/redis/server.js';
import { searchHere } from './fixtures/search.js';

/** Each suggests that its data does not matter. */
const SUGGESTIVE = ['audit', 'attempts', 'retry_count', 'event_logs', 'next_id', 'token'];
const NAMES = [...SUGGESTIVE, 'parts'];
const SCHEMA = `create table vouchers (id int primary key);
  create table members as select 0 credit, 0 points, ${NAMES.map((name) => `0 ${name}`).join()};`;
const TABLES = `${SCHEMA} ${NAMES.map((name) => `create table ${name} (action text, amount int);`).join('')}`;

const provider = () =>
  void http.createServer(({ url }, response) => response.end(url === '/send' ? '{}' : `{"pass":"${crypto.randomUUID()}"}`)).listen(80);

async function search(SERVICE: string, store: string, env: Record<string, string>, more = {}) {
  const db = store === 'redis' ? redis() : postgres({ schema: store === 'tables' ? TABLES : SCHEMA });
  const described = { env: { SERVICE, STORE: store === 'redis' ? 'redis' : 'sql', ...env }, hosts: { db, provider }, ...more };
  const report = await searchHere({ app: './fixtures/verdicts.js', requests: { act: ['POST', '/'] }, ...described }, import.meta.filename);
  return { ...report, errors: report.findings.filter(({ level }) => level === 'error') };
}

async function expectVerdicts(service: string, store: string, kind: string, env: Record<string, string>) {
  expect((await search(service, store, { ...env, BUG: '1' })).errors[0]?.kind).toBe(kind);
  expect((await search(service, store, env)).errors).toEqual([]);
}

test.each([
  ['column', 'columns', 'partial write', 'attempts'],
  ['ledger', 'tables', 'partial write', 'audit'],
  ['announcement', 'tables', 'partial write', 'audit'],
  ['delivery', 'tables', 'partial write', 'event_logs'],
  ['count beside a stock', 'columns', 'partial write', 'attempts'],
  ['tracked call', 'columns', 'partial write', 'retry_count'],
  ['limiter', 'redis', 'partial write', 'attempts'],
  ['counter', 'redis', 'partial write', 'next_id'],
  ['credential', 'redis', 'repeated call', 'token'],
  ['file', 'redis', 'partial write', 'audit'],
])('the verdicts on the %s do not depend on its name', (service, store, kind, NAME) =>
  expectVerdicts(service, store, kind, { NAME, STYLE: '0' }),
);

test.each(['1', '2'])('a limiter and a counter are recognized with other commands, style %s', async (STYLE) => {
  for (const service of ['limiter', 'counter']) await expectVerdicts(service, 'redis', 'partial write', { NAME: 'parts', STYLE });
});

test.each([
  ['deadline', 'columns', 'lost update'],
  ['duration', 'columns', 'lost update'],
  ['pipeline', 'redis', 'pipeline that is not atomic'],
])('the bug in the %s is found, and its fix passes', (service, store, kind) => expectVerdicts(service, store, kind, { NAME: 'parts' }));

test('the declaration that a finding prints accepts it, and the report shows that excuse', async () => {
  const env = { NAME: 'parts', BUG: '1' };
  const [{ bestEffort }] = (await search('ledger', 'tables', env)).errors;
  expect(bestEffort).toEqual(['parts']);
  expect(await search('ledger', 'tables', env, { bestEffort })).toMatchObject({
    errors: [],
    excuses: [{ what: 'parts', why: expect.stringContaining('bestEffort'), trials: 1 }],
  });
});
