/** A search that its budget ends has tried every kind of trial. */
// @module-tag slow
// @without-recorded-runs
import { expect, test } from 'vitest';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

function search(routes: number, budget: { runs: number; accepted?: string[] }) {
  const names = [...Array.from({ length: routes - 1 }, (_, nth) => `count${nth}`), 'transfer'];
  const description = {
    app: './fixtures/many-routes.js',
    hosts: { db: postgres({ schema: 'create table counts (name text primary key, n int)' }) },
    requests: Object.fromEntries(names.map((name) => [name, ['POST', `/${name}`]])),
  };
  return searchHere(description, import.meta.filename, 'sigterm', budget);
}

test('the route with two commits is killed although the budget ends in the study', async () => {
  const { tried, findings } = await search(18, { runs: 110 });
  expect(tried.crashPoints * tried.lostResponses * tried.kinds.sigterm).toBeGreaterThan(0);
  expect(findings.map(({ id }) => id)).toEqual(['partial-write/transfer', 'request-dropped-at-shutdown/transfer']);
});

test('a finding of the whole service that may be accepted under another route stays a suspicion', { tags: 'full' }, async () => {
  const { findings, notTried } = await search(18, { runs: 110, accepted: ['request-dropped-at-shutdown/count0'] });
  expect(findings.map(({ id }) => id)).toEqual(['partial-write/transfer']);
  expect(notTried.join()).toMatch(/suspicions about .*transfer/);
});

test('a search that ends within its budget has the same result', async () => {
  const { tried, findings } = await search(2, { runs: 1e9 });
  const sampled = await search(2, { runs: Math.ceil(1.6 * tried.runs) });
  expect({ ...sampled.tried, runs: 0 }).toEqual({ ...tried, runs: 0 });
  expect(sampled.findings.map(({ id }) => id)).toEqual(findings.map(({ id }) => id));
});
