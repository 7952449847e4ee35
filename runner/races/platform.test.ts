/** Providers and platforms follow their real rules, and two bugs of one route are two findings. */
// @module-tag slow
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { redis } from '../../src/servers/redis/server.js';
import { searchHere } from './fixtures/search.js';

const app = './fixtures/platform.js';

async function search(kind: string, env: Record<string, string>, more = {}) {
  const description = { app, env, hosts: { db: redis() }, requests: { act: ['POST', '/'] }, ...more } as const;
  const report = await searchHere(description, import.meta.filename, kind);
  return { ...report, found: report.findings.map(({ level, id }) => `${level} ${id}`), caveats: report.caveats.map(({ id }) => id) };
}

test('a signed webhook still meets a job after ten minutes', { tags: 'full' }, async () => {
  const requests = () => ({ act: ['POST', '/', '', { 'x-signature': `${Date.now()}` }] });
  expect((await search('job', { SERVICE: 'signed' }, { requests })).found).toEqual(['error race-with-a-periodic-job/act']);
});

test('a request that is rejected at the date of a job does not count as tried against it', { tags: 'full' }, async () => {
  const more = {
    setUp: () => `${Date.now()}`,
    requests: (signature: string) => ({ act: ['POST', '/', '', { 'x-signature': signature }] }),
  };
  const { participants, notTried } = await search('job', { SERVICE: 'signed' }, more);
  expect(participants).toContainEqual({ name: 'act', trials: {} });
  expect(notTried).toContainEqual(expect.stringMatching(/^act against the job .*, because it fails at the date of that job$/));
});

test.each([
  [{ provider: false }, ['error early-webhook/act'], []],
  [{ provider: true }, [], []],
  [{}, [], ['races/redelivered/provider']],
])('an early webhook that gets 404, with redelivers: %j', { tags: 'full' }, async (redelivers, found, caveats) => {
  const hosts = { db: redis(), provider: { program: app, env: { SERVICE: 'provider' } } };
  expect(await search('webhook', { SERVICE: 'build' }, { hosts, redelivers })).toMatchObject({ found, caveats });
});

test.each([
  ...fullOnly([29_950, undefined, []]),
  [45_000, undefined, ['warning slow-shutdown/act']],
  ...fullOnly([15_000, 10_000, ['error slow-shutdown/act']], [90_000, 100_000, []]),
])('a request of %i ms at a shutdown, with gracePeriodMs: %s', async (workMs, gracePeriodMs, found) => {
  const report = await search('sigterm', { SERVICE: 'slow', WORK_MS: `${workMs}` }, { gracePeriodMs });
  expect(report.found).toEqual(found);
  expect(report.tried.kinds['sigterm']).toBeGreaterThan(0);
});

test('no hold pushes a request over the limit of its client', { tags: 'full' }, async () => {
  const { found, tried } = await search('concurrent', { SERVICE: 'slow', WORK_MS: '100000' });
  expect(found).toEqual([]);
  expect(tried.interleavings).toBeGreaterThan(0);
});

test('a hold that outlasts a timeout of the app is no finding, and counts as not tried', { tags: 'full' }, async () => {
  const { found, notTried } = await search('concurrent', { SERVICE: 'impatient' });
  expect(found).toEqual([]);
  expect(notTried).toContain('some concurrent trials of act, because a timeout of the app ended a request during its hold');
});

test('two operations of one route are two findings, and two requests with one operation are one', { tags: 'full' }, async () => {
  const grant = (type: string, id: number) => ['POST', '/token', { grant_type: type, id }];
  const requests = { code: grant('code', 1), otherCode: grant('code', 2), refresh: grant('refresh', 3) };
  const { found } = await search('concurrent', { SERVICE: 'grants' }, { requests });
  expect(found).toEqual(['error lost-update/code', 'error lost-update/refresh']);
});

test('two lost updates of one request are two findings', { tags: 'full' }, async () => {
  const { findings } = await search('concurrent', { SERVICE: 'two counts' });
  expect(findings.map(({ id }) => id)).toEqual(['lost-update/act', 'lost-update/act#2']);
  expect(findings.map(({ exactId }) => exactId).join()).toMatch(/views.*coins/);
});
