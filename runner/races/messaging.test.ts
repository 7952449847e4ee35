/** Services that poll a host to which their requests also send, and services on `aws()`. */
// @module-tag slow
// @without-recorded-runs
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { aws } from '../../src/servers/aws/server.js';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const app = './fixtures/messaging.js';
const fake = { program: app, env: { SERVICE: 'provider' }, outside: true };
const cloud = () => aws({ buckets: ['files'], queues: ['jobs', 'orders'] });

async function search(kind: string, env: Record<string, string>, hosts: object, more = {}) {
  const definition = { app, hosts, env, requests: { act: ['POST', '/'] }, instances: 1, ...more };
  const { findings, caveats } = await searchHere(definition, import.meta.filename, kind);
  return [...findings.map(({ level, exactId }) => `${level} ${exactId}`), ...caveats.map(({ id }) => id)];
}

test.each([
  ['operations of AWS', () => fake, 'call POST aws/ (SendMessage)'],
  ['a protocol of its own', () => fake, 'call POST aws/events'],
  ...fullOnly(['GraphQL mutations', () => fake, 'call POST aws/graphql (ship)'], ['operations of AWS', cloud, 'aws queue orders']),
])('with %s, polling does not hide a message that is sent twice (%#)', async (SERVICE, host, source) => {
  expect(await search('concurrent', { SERVICE, BUG: '1' }, { aws: host() })).toEqual([`error repeated-call/act@${source}`]);
  expect(await search('concurrent', { SERVICE }, { aws: host() })).toEqual([]);
});

test.each([
  ['calls like its polls', 'call POST aws/sync'],
  ['a buffer', 'call POST aws/batch'],
  ['plain TCP', 'data to aws'],
])('a service with %s cannot be compared, unless it ignores %s', async (SERVICE, what) => {
  expect(await search('none', { SERVICE }, { aws: fake })).toContain(`races/uncompared/${what}`);
  expect(await search('none', { SERVICE }, { aws: fake }, { ignore: [what] })).not.toContain(`races/uncompared/${what}`);
});

test('rows that keep coming without any request do not hide one that a request inserts twice', async () => {
  const schema = 'create table events (id serial primary key, kind text, at timestamptz default now())';
  const searchWith = (BUG: string) => search('concurrent', { SERVICE: 'a table of events', BUG }, { db: postgres({ schema }) });
  expect(await searchWith('1')).toEqual([expect.stringMatching(/^error .*@events/)]);
  expect(await searchWith('')).toEqual([]);
});

test('the route of a call ignores all its operations', { tags: 'full' }, async () => {
  const found = await search(
    'concurrent',
    { SERVICE: 'GraphQL mutations', BUG: '1' },
    { aws: fake },
    { ignore: ['call POST aws/graphql'] },
  );
  expect(found).toEqual([]);
});

test('an object that a kill leaves behind is an error, unless the retry takes it up', { tags: 'full' }, async () => {
  expect(await search('kill', { SERVICE: 'upload', BUG: '1' }, { aws: cloud() })).toEqual([expect.stringMatching(/^error partial-write/)]);
  expect(await search('kill', { SERVICE: 'upload' }, { aws: cloud() })).toEqual([expect.stringMatching(/^warning half-done-until/)]);
});

test('a consumer must cope with a message that comes again after a kill', async () => {
  const searchWith = (BUG: string) =>
    search('kill', { SERVICE: 'top-up' }, { aws: cloud(), worker: { program: app, env: { SERVICE: 'consumer', BUG }, instances: 1 } });
  expect(await searchWith('1')).toEqual([expect.stringMatching(/^error unsafe-recovery/)]);
  expect(await searchWith('')).toEqual([]);
});

test('a bucket is no cache', async () => {
  const definition = { app, hosts: { aws: cloud(), provider: fake }, env: { SERVICE: 'checked upload' }, requests: { act: ['POST', '/'] } };
  expect((await searchHere(definition, import.meta.filename, 'none')).notCompared).toEqual([]);
});

test('aws() has no limit of connections', async () => {
  expect(await search('burst', { SERVICE: 'fails in a crowd' }, { aws: cloud() })).toEqual([]);
});

test('a finding shows a held call last, and with its own body', async () => {
  const definition = { app, hosts: { aws: cloud() }, env: { SERVICE: 'counter' }, requests: { act: ['POST', '/'] }, instances: 1 };
  const [{ id, steps }] = (await searchHere(definition, import.meta.filename, 'concurrent')).findings;
  expect(id).toBe('lost-update/act');
  const calls = steps
    .filter(({ kind }) => kind === 'call')
    .map(({ request, subject }) => `${request} ${subject.replace(/ \S+/, '').slice(0, 9)}`);
  expect(calls).toEqual(['act GET', 'act #2 GET', 'act #2 PUT {"by"', 'act PUT {"by"']);
});
