/** A finding has the kind that its evidence shows, and goes when a remedy that it prints is applied. */
// @module-tag slow
import http from 'node:http';
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { postgres } from '../../src/servers/postgres/server.js';
import { redis } from '../../src/servers/redis/server.js';
import { searchHere } from './fixtures/search.js';

const TABLES = `create table items (id int primary key, n int default 0, mark int default 0, seen timestamptz); insert into items values (1), (2);
  create table tokens (id text primary key, used boolean default false); insert into tokens values ('code'); create table names (name text);`;
const TWO = { one: ['POST', '/1'], two: ['POST', '/2'] };
const REQUESTS = { fields: TWO, onCall: TWO, both: TWO, remove: { one: ['DELETE', '/1'] } };
const provider = () => void http.createServer((_request, response) => response.end('{}')).listen(80);

function search(SERVICE: string, trials: string, FIX = '', requests = REQUESTS[SERVICE] ?? { one: TWO.one }) {
  const schema = TABLES + (FIX.includes('unique') ? 'create unique index on names (name)' : '');
  const hosts = { db: SERVICE.startsWith('redis') ? redis() : postgres({ schema }), provider };
  return searchHere({ app: './fixtures/remedies.js', env: { SERVICE, FIX }, hosts, requests, instances: 1 }, import.meta.filename, trials);
}

test.each([
  ...fullOnly(
    ['counter', 'concurrent', 'lost update', ['Compute the new value', 'lock the row', 'version']],
    ['fields', 'concurrent', 'lost update', ['Write only the fields']],
    ['signUp', 'concurrent', 'check then insert', ['unique index']],
  ),
  ['code', 'concurrent', 'check then update', ['Put the condition', 'lock the row']],
  ...fullOnly(
    ['bonus', 'concurrent', 'check then update', ['Put the condition', 'lock the row']],
    ['onCall', 'concurrent', 'write skew', ['lock a row', 'serializable']],
    ['numbers', 'concurrent', 'write skew', ['unique or exclusion constraint']],
    ['remove', 'concurrent', 'deleted twice', ['404']],
    ['upsert', 'concurrent', 'check then insert', ['unique index']],
    ['conflict', 'concurrent', 'unhandled conflict', ['409']],
    ['both', 'concurrent', 'race', ['one transaction']],
    ['call', 'concurrent', 'repeated call', ['idempotency key']],
    ['transfer', 'kill', 'partial write', ['one transaction']],
    ['late', 'kill', 'work lost after the response', ['before the response']],
    ['branches', 'schedule', 'race with its own work', ['Await each']],
    ['redisCounter', 'concurrent', 'lost update', ['INCRBY']],
    ['redisClaim', 'concurrent', 'check then update', ['check the reply']],
    ['redisTransfer', 'kill', 'half done until retried', ['one transaction']],
  ),
])('the remedies for the service %s remove its finding', async (service, trials, kind, fixes) => {
  const [finding] = (await search(service, trials)).findings;
  expect(finding?.kind).toBe(kind);
  for (const fix of fixes) {
    expect(finding?.remedy).toContain(fix);
    const { findings, tried } = await search(service, trials, fix);
    expect(findings, fix).toEqual([]);
    // Steps in turn leave no schedule to try.
    if (trials !== 'schedule') expect(tried.interleavings + tried.crashPoints).toBeGreaterThan(0);
  }
});

test('two deletes that both succeed are a warning', { tags: 'full' }, async () => {
  expect((await search('remove', 'concurrent')).findings).toMatchObject([{ level: 'warning' }]);
});

test('the time of the last activity is no work, and a time that is set once is', { tags: 'full' }, async () => {
  expect(await search('activity', 'kill')).toMatchObject({ findings: [], excuses: [{ what: 'items.seen' }] });
  expect((await search('activity', 'kill', 'once')).findings).toHaveLength(1);
});

test.each([
  ['counter', 'concurrent', ['items.n']],
  ['balance', 'concurrent', undefined],
  ['code', 'concurrent', undefined],
  ['token', 'kill', ['items.n']],
])(
  'bestEffort is offered for the service %s only where no later request acts on the data',
  { tags: 'full' },
  async (service, trials, offer) => {
    const { findings } = await search(service, trials);
    expect(findings[0]?.level).toBe('error');
    expect(findings[0]?.bestEffort).toEqual(offer);
  },
);
