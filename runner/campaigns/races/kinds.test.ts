/** Each kind of trial that a description can skip finds its bug, and accepts the fix. */
import { expect, test } from 'vitest';
import { postgres } from '../../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const app = './fixtures/production.js';
const schema = 'create table state as select 0 n, 0 mark; create table deliveries (url text)';
const EVENTS = { requests: { act: ['POST', '/1'], later: ['POST', '/2'] }, events: [['act', 'later']] };
const UPLOAD = { requests: { act: ['POST', '/', new Uint8Array(100)] } };

test.each([
  ['start', 'start', 'race-at-startup/start', {}],
  ['burst', 'standstill', 'exhausted-pool/act', {}],
  ['burst', 'transaction', 'transaction-without-its-connection/act', {}],
  ['abort', 'abort', 'leftover-of-an-aborted-body/act', UPLOAD],
  ['sigterm', 'sigterm', 'request-dropped-at-shutdown/act', {}],
  ['job', 'job', 'race-with-a-periodic-job/act', {}],
  ['webhook', 'early', 'early-webhook/act', {}],
  ['webhook', 'twice', 'webhook-applied-twice/act', {}],
  ['webhook', 'late', 'webhook-out-of-order/act', {}],
  ['webhook', 'late', 'webhook-out-of-order/act', EVENTS],
  ['stall', 'stall', 'call-without-a-timeout/act', {}],
  ['token', 'token', 'one-time-token-used-twice/act', {}],
])('the kind %s tells the service %s from its fix: case %#', async (kind, SERVICE, id, more) => {
  const search = (BUG: string) => {
    const hosts = { db: postgres({ schema }), provider: { program: app, env: { SERVICE: 'provider' } } };
    return searchHere({ app, env: { SERVICE, BUG }, hosts, requests: { act: ['POST', '/'] }, ...more }, import.meta.filename, kind);
  };
  expect((await search('1')).findings[0]).toMatchObject({ id, level: 'error' });
  const { findings, tried } = await search('');
  expect(findings).toEqual([]);
  expect(tried.kinds[kind]).toBeGreaterThan(0);
});

test('a crash of the second instance is a warning, without a caveat about the restart that the trial has made', async () => {
  const description = { app, env: { SERVICE: 'migration' }, hosts: { db: postgres({ schema }) }, requests: { act: ['POST', '/'] } };
  const { findings, caveats } = await searchHere(description, import.meta.filename, 'start');
  expect(findings).toMatchObject([{ id: 'crash-at-startup/start', level: 'warning' }]);
  expect(caveats).toEqual([]);
});
