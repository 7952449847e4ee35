/** An error means wrong data, a wrong answer or lost work. */
// @module-tag full
import http from 'node:http';
import { expect, test } from 'vitest';
import { postgres } from '../../src/servers/postgres/server.js';
import { searchHere } from './fixtures/search.js';

const schema = `create table items as select 'open' state, 0 owner, 'open sesame' secret;
  create table users as select false is_active; create table entries (action text, amount int)`;
const provider = () => void http.createServer((_request, response) => response.end('{}')).listen(80);

async function found(kind: string, SERVICE: string, more = {}) {
  const description = { app: './fixtures/harmless.js', env: { SERVICE }, hosts: { db: postgres({ schema }), provider }, instances: 1 };
  const { findings } = await searchHere({ ...description, requests: { act: ['POST', '/'] }, ...more }, import.meta.filename, kind);
  return findings.map((finding) => `${finding.level}, ${finding.kind}`);
}

test.each([
  ['DELETE', 'removes', 'warning, deleted twice'],
  ['DELETE', 'marks', 'warning, deleted twice'],
  ['DELETE', 'marks and pays', 'error, check then update'],
  ['DELETE', 'marks and notes', 'error, check then update'],
  ['POST', 'removes', 'error, check then update'],
  ['POST', 'marks', 'error, check then update'],
])('two requests with %s both succeed, and each %s', async (method, service, finding) => {
  expect(await found('concurrent', service, { requests: { act: [method, '/'] } })).toEqual([finding]);
});

test.each([
  ['calls and stores', [], 'warning'],
  ['calls and stores', ['act'], 'error'],
  ['calls and marks', [], 'error'],
])('a killed request that %s repeats its call, with retried: %j', async (service, retried, level) => {
  expect(await found('kill', service, { retried })).toEqual([`${level}, repeated call`]);
});
