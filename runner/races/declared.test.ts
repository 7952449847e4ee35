/** Declared rules and facts, and the rules for a failing dependency: each finds its bug, and accepts the fix. */
// @module-tag full
import http from 'node:http';
import { expect, test } from 'vitest';
import { redis } from '../../src/servers/redis/server.js';
import { searchHere } from './fixtures/search.js';

const provider = () => void http.createServer((_request, response) => response.end()).listen(80);
const TWO = { requests: { mail: ['POST', '/mail'], export: ['POST', '/export'] } };
const PENDING = { rules: { done: { settled: (_send, { db }) => db.command('GET', 'order') !== 'pending' } } };

function search(kind: string, env: Record<string, string>, more: object) {
  const description = { app: './fixtures/declared.js', env, hosts: { db: redis(), provider }, instances: 1 } as const;
  return searchHere({ ...description, requests: { act: ['POST', '/'] }, ...more }, import.meta.filename, kind);
}

test.each([
  ['swept', 'kill', 'rule-broken-by-a-failure/done', PENDING],
  ['drain', 'sigterm', 'request-refused-after-SIGTERM/act', { drainMs: 5_000 }],
  ['scratch', 'burst', 'full-disk/act', { diskBytes: 65_536 }],
  ['session', 'downtime', 'client-blamed-for-a-failure/act', {}],
  ['queue', 'downtime', 'blocked-by-another-dependency/mail', TWO],
  ['permit', 'downtime', 'blocked-by-another-dependency/mail', TWO],
])('the service %s is told from its fix by a trial of the kind %s', async (SERVICE, kind, id, more) => {
  const skip = kind === 'downtime' ? { skip: ['job', 'stall', 'sigterm'] } : {};
  const found = async (env: object) => (await search(kind, { SERVICE, ...env }, { ...more, ...skip })).findings.map((one) => one.id);
  expect(await found({ BUG: '1' })).toContain(id);
  // The comparison with serial runs has its own view of a sweep.
  expect((await found({})).filter((one) => !/^(?:partial-write|half-done)/.test(one))).toEqual([]);
});
