/** Each kind of trial that a description can skip finds its bug, and accepts the fix. */
// @module-tag slow
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const app = './fixtures/production.js';
const schema = `create table state as select 0 n, 0 mark; create table deliveries (url text);
  create table leaders (id int primary key, host text)`;
const EVENTS = { requests: { act: ['POST', '/1'], later: ['POST', '/2'] }, events: [['act', 'later']] };
const UPLOAD = { requests: { act: ['POST', '/', new Uint8Array(100)] } };
const TWO_ROUTES = { requests: { first: ['POST', '/'], act: ['POST', '/other'] } };

function search(kind: string, env: Record<string, string>, more = {}) {
  const hosts = { db: postgres({ schema }), provider: { program: app, env: { ...env, SERVICE: 'provider' } } };
  return searchHere({ app, hosts, requests: { act: ['POST', '/'] }, ...more, env }, import.meta.filename, kind);
}

test.each([
  ['start', 'start', 'race-at-startup/start', {}],
  ['burst', 'standstill', 'exhausted-pool/act', {}],
  ...fullOnly(['burst', 'transaction', 'transaction-without-its-connection/act', {}]),
  ['abort', 'abort', 'leftover-of-an-aborted-body/act', UPLOAD],
  ['sigterm', 'sigterm', 'request-dropped-at-shutdown/act', {}],
  ['job', 'job', 'race-with-a-periodic-job/act', {}],
  ...fullOnly(['webhook', 'early', 'early-webhook/act', {}]),
  ['webhook', 'twice', 'webhook-applied-twice/act', {}],
  ...fullOnly(['webhook', 'late', 'webhook-out-of-order/act', {}], ['webhook', 'late', 'webhook-out-of-order/act', EVENTS]),
  ['stall', 'stall', 'call-without-a-timeout/act', {}],
  ['token', 'token', 'one-time-token-used-twice/act', {}],
  ...fullOnly(
    ['start', 'start', 'race-at-startup/start', { env: { START_MS: '3000' } }],
    ['burst', 'standstill', 'exhausted-pool/act', { env: { POOL: '70' } }],
    ['burst', 'held connection', 'exhausted-pool/act', { env: { POOL_TIMEOUT_MS: '2000' } }],
    ['burst', 'leak', 'exhausted-pool/act', { env: { POOL_TIMEOUT_MS: '2000' } }],
    ['job', 'interest', 'race-with-a-periodic-job/act', { instances: 1 }],
    ['webhook', 'late call', 'early-webhook/act', {}],
    ['webhook', 'ordered', 'webhook-applied-twice/later', EVENTS],
    ['stall', 'callers', 'call-without-a-timeout/act', TWO_ROUTES],
    ['token', 'token with status 200', 'one-time-token-used-twice/act', {}],
    ['webhook', 'late row', 'early-webhook/act', {}],
    ['burst', 'unlimited', 'more-connections-than-the-server-allows/act', {}],
  ),
])('the kind %s tells the service %s from its fix: case %#', async (kind, SERVICE, id, more: { env?: object }) => {
  expect((await search(kind, { ...more.env, SERVICE, BUG: '1' }, more)).findings[0]).toMatchObject({ id, level: 'error' });
  const { findings, tried } = await search(kind, { ...more.env, SERVICE }, more);
  expect(findings).toEqual([]);
  expect(tried.kinds[kind]).toBeGreaterThan(0);
});

test('a crash of the second instance is a warning, without a caveat about the restart that the trial has made', {
  tags: 'full',
}, async () => {
  const description = { app, env: { SERVICE: 'migration' }, hosts: { db: postgres({ schema }) }, requests: { act: ['POST', '/'] } };
  const { findings, caveats } = await searchHere(description, import.meta.filename, 'start');
  expect(findings).toMatchObject([{ id: 'crash-at-startup/start', level: 'warning' }]);
  expect(caveats).toEqual([]);
});

test('it does not matter which instance becomes the leader', { tags: 'full' }, async () => {
  expect(await search('start', { SERVICE: 'leader' })).toMatchObject({ findings: [], tried: { kinds: { start: 1 } } });
});

test('a hold that reaches a timeout of the app is no early webhook', { tags: 'full' }, async () => {
  const { findings, excuses } = await search('webhook', { SERVICE: 'early', HOOK_MS: '700', CALL_MS: '500' });
  expect(findings).toEqual([]);
  expect(excuses).toContainEqual(expect.objectContaining({ what: 'an early webhook POST /hook/#' }));
});

test('an entry for each delivery is a warning unless it has the path of the webhook', { tags: 'full' }, async () => {
  const { findings } = await search('webhook', { SERVICE: 'twice', LOG: 'payment' });
  expect(findings).toMatchObject([{ id: 'entry-for-each-delivery/act', level: 'warning', bestEffort: ['deliveries'] }]);
});
