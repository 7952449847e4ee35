/** A dependency drops its connections or replies late. Each service has one way to get that wrong, and a fix. */
// @module-tag slow
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const app = './fixtures/dependencies.js';
const schema = 'create table state (n int, until timestamptz); insert into state values (0); create table jobs (id serial)';

function search(kind: string, env: Record<string, string>, more = {}) {
  const hosts = { db: postgres({ schema }), provider: { program: app, env: { SERVICE: 'provider' }, outside: true } };
  return searchHere({ app, hosts, requests: { act: ['POST', '/'] }, env, ...more }, import.meta.filename, kind);
}

test.each([
  ...fullOnly(
    ['no listener', 'drop', 'error', 'exit-on-a-lost-connection'],
    ['exit', 'drop', 'warning', 'exit-on-a-lost-connection'],
    ['listener', 'drop', 'error', 'no-recovery-from-a-lost-connection'],
    ['flag', 'drop', 'error', 'no-recovery-from-a-lost-connection'],
    ['unhandled', 'drop', 'error', 'exit-on-a-lost-connection'],
    ['breaker', 'drop', 'error', 'no-recovery-from-a-lost-connection'],
  ),
  ['leak', 'drop', 'error', 'slot-lost-with-each-failure'],
  ...fullOnly(
    ['only statement', 'drop', 'error', 'slot-lost-with-each-failure'],
    ['third statement', 'drop', 'error', 'slot-lost-with-each-failure'],
    ['permit', 'drop', 'error', 'slot-lost-with-each-failure'],
    ['retried write', 'drop', 'error', 'repeated-after-a-lost-connection'],
    ['overlap', 'stall', 'error', 'repeated-while-still-in-progress'],
  ),
  ['timeout', 'stall', 'error', 'repeated-while-still-in-progress'],
  ...fullOnly(['lease', 'stall', 'error', 'lease-shorter-than-its-work'], ['silent consumer', 'stall', 'error', 'call-without-a-timeout']),
])('the service %s fails with its bug, and passes without it', async (SERVICE, kind, level, id) => {
  expect(await search(kind, { SERVICE, BUG: '1' })).toMatchObject({ findings: [{ id: `${id}/act`, level }], caveats: [] });
  const { findings, tried } = await search(kind, { SERVICE });
  expect(findings).toEqual([]);
  expect(tried.kinds[kind]).toBeGreaterThan(0);
});

test('with failsOnCrash: false, an uncaught error after a lost connection is a warning', { tags: 'full' }, async () => {
  const { findings } = await search('drop', { SERVICE: 'no listener', BUG: '1' }, { failsOnCrash: false });
  expect(findings).toMatchObject([{ id: 'exit-on-a-lost-connection/act', level: 'warning' }]);
});

test.each([
  ['daily flag', 'drop', 'no-recovery-from-a-lost-connection/job'],
  ['frequent job', 'stall', 'repeated-while-still-in-progress/job'],
])('the periodic job %s fails with its bug, and passes without it', { tags: 'full' }, async (SERVICE, kind, id) => {
  const withJobs = { skip: ['sigterm', kind === 'drop' ? 'stall' : 'drop'] };
  expect((await search(kind, { SERVICE, BUG: '1' }, withJobs)).findings).toMatchObject([{ id, level: 'error' }]);
  const { findings, tried } = await search(kind, { SERVICE }, withJobs);
  expect(findings).toEqual([]);
  expect(tried.kinds[kind]).toBeGreaterThan(0);
});

test('a lost slot shows even if failures have status 200', { tags: 'full' }, async () => {
  const env = { SERVICE: 'permit', GRAPHQL: '1' };
  expect((await search('drop', { ...env, BUG: '1' })).findings).toMatchObject([{ id: 'slot-lost-with-each-failure/act' }]);
  expect((await search('drop', env)).findings).toEqual([]);
});

test('an exit names what has no listener, and ends the drops of that host', { tags: 'full' }, async () => {
  const { findings, notTried } = await search('drop', { SERVICE: 'no listener', BUG: '1' });
  expect(findings[0]?.how).toContain("Nothing listens for the 'error' events of this BoundPool.");
  expect(notTried).toContain('further drops of connections to db, because one of them ends the process');
});

test('a request that clients repeat must take effect once', async () => {
  const retried = { retried: ['act'] };
  expect((await search('serial', { SERVICE: 'retried', BUG: '1' }, retried)).findings).toMatchObject([{ id: 'repeated-by-a-retry/act' }]);
  expect((await search('serial', { SERVICE: 'retried' }, retried)).findings).toEqual([]);
  await expect(search('serial', { SERVICE: 'retried' }, { retried: ['acts'] })).rejects.toThrow("'retried': there is no request 'acts'");
});
