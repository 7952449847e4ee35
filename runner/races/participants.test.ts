/** Jobs and workers are raced like requests. Each story is found with its cause, and its fix passes the same trials. */
// @module-tag slow
import http from 'node:http';
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const app = './fixtures/participants.js';
const schema = `create table tasks (id int primary key, status text);
  create table accounts as select 0 n, 0 mark, 'old'::text title, 'old'::text note`;
const provider = () => void http.createServer((_request, response) => response.end('{}')).listen(80);

const ONE = { requests: { one: ['POST', '/one'] } };
const TWO = { requests: { one: ['POST', '/one'], two: ['POST', '/two'] }, instances: 1 };
const updating = (body: object, more = {}) => ({ requests: { one: ['PATCH', '/one', body], ...more }, instances: 1 });
const SHOWN = { show: ['GET', '/show'] };

function search(kind: string, SERVICE: string, BUG: string, where: string, more: object, declared: object = { instances: 2 }) {
  const env = { SERVICE, BUG };
  const worker = where === 'a worker' && { worker: { program: app, env: { ...env, ROLE: 'worker' }, ...declared } };
  const hosts = { db: postgres({ schema }), provider, ...worker };
  return searchHere({ app, hosts, env: { ...env, ROLE: worker ? 'app' : 'both' }, ...more }, import.meta.filename, kind);
}

test.each([
  ...fullOnly(
    ['outbox', 'a worker', 'job', 'duplicate-work-on-two-instances/one', 'claim each item', ONE],
    ['outbox', 'the app', 'job', 'duplicate-work-on-two-instances/one', 'claim each item', ONE],
    ['tally', 'a worker', 'job', 'race-with-a-job/one', 'Compute the new value', ONE],
  ),
  ['cancel', 'a worker', 'job', 'race-with-a-job/one', "request's condition", TWO],
  ...fullOnly(
    ['leftover', 'the app', 'job', 'race-with-a-job/one', 'repeats its condition', TWO],
    ['expiry', 'a worker', 'job', 'race-with-a-periodic-job/two', "job's condition", TWO],
    ['billing', 'the app', 'job', 'unsafe-recovery/job', 'one transaction', { ...ONE, instances: 1 }],
    ['digest', 'a worker', 'job', 'duplicate-work-on-two-instances/job', 'claim each item', ONE],
    ['early', 'a worker', 'schedule', 'race-with-its-own-work/one', 'Queue the job after', ONE],
    ['upsert', 'the app', 'concurrent', 'lost-update/one', 'Compute the new value', { ...ONE, instances: 1 }],
    ['refund', 'the app', 'concurrent', 'check-then-update/two', 'Put the condition', TWO],
    ['patch', 'the app', 'concurrent', 'lost-update/one', 'Write only the fields', updating({ title: 'new' }, SHOWN)],
    ['patch', 'the app', 'concurrent', 'lost-update/one', 'Write only the fields', updating({ title: 'new', note: 'new' })],
    ['columns', 'the app', 'concurrent', 'lost-update/one', 'lock the row', updating({ title: 'new', note: 'new' })],
  ),
])('the story %s in %s fails with its bug, and passes without it: case %#', async (service, where, kind, id, remedy, more) => {
  const { findings } = await search(kind, service, '1', where, more);
  expect(findings[0]).toMatchObject({ id, level: 'error', remedy: expect.stringContaining(remedy) });
  const fixed = await search(kind, service, '', where, more);
  expect(fixed.findings.filter(({ level }) => level === 'error')).toEqual([]);
  // These two fixes leave no step between two effects.
  if (!['billing', 'early'].includes(service)) expect(fixed.participants?.flatMap(({ trials }) => Object.keys(trials))).not.toEqual([]);
});

test('a request may come between another one and the work that it has left', { tags: 'full' }, async () => {
  const { findings, tried } = await search('concurrent', 'leftover', '', 'the app', TWO);
  expect(findings.filter(({ level }) => level === 'error')).toEqual([]);
  expect(tried.interleavings).toBeGreaterThan(0);
});

test('a finding that needs two workers is a warning that names the declaration, unless that is there', async () => {
  const { findings } = await search('job', 'outbox', '1', 'a worker', ONE, {});
  const remedy = expect.stringContaining('worker: { program, instances: 2 }');
  expect(findings).toMatchObject([{ id: 'duplicate-work-on-two-instances/one', level: 'warning', remedy }]);
});

test.each([
  [{}, { instances: 1 }, []],
  [{ instances: 1 }, {}, []],
  [{ instances: 1 }, { instances: 3 }, ['error']],
])('an app with %j and a worker with %j have the findings %j', { tags: 'full' }, async (ofApp, ofWorker, levels) => {
  const { findings } = await search('job', 'outbox', '1', 'a worker', { ...ONE, ...ofApp }, ofWorker);
  expect(findings.map(({ level }) => level)).toEqual(levels);
});
