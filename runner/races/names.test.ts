/** A service has the same findings whatever it calls things. */
// @module-tag slow
// @without-recorded-runs
import http from 'node:http';
import { describe, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { searchHere } from './fixtures/search.js';

const provider = () => void http.createServer((_request, response) => response.end()).listen(80);

async function found(SERVICE: string, WORD: string, more = {}) {
  const description = { app: './fixtures/named.js', env: { SERVICE, WORD }, hosts: { provider }, instances: 1 };
  return (await searchHere({ ...description, requests: { act: ['POST', `/${WORD}`] }, ...more }, import.meta.filename, 'concurrent'))
    .findings;
}

describe.each(['success', ...fullOnly('logout', 'redeem', 'gültig', '有效')])('with the word %s', (word) => {
  test.each(['ticket', 'voucher'])('a %s that works twice is an error until it is declared', async (service) => {
    expect(await found(service, word)).toMatchObject([{ level: 'error', looseResponses: ['act'] }]);
    expect(await found(service, word, { looseResponses: ['act'] })).toEqual([]);
  });

  test('a limit that shows in no status is raced, and loose responses do not excuse its data', async () => {
    expect(await found('quota', word, { looseResponses: ['act'] })).toMatchObject([{ level: 'error' }]);
  });

  test('a rejection with status 200 must be declared', async () => {
    const rejections = [{ [word]: false }];
    expect(await found('lock', word)).toMatchObject([{ level: 'error', rejections }]);
    expect(await found('lock', word, { rejections })).toMatchObject([{ level: 'warning', kind: 'unhandled conflict' }]);
  });
});

test.each(['ticket', 'voucher'])('HTTP excuses two DELETEs of a %s', async (service) => {
  expect(await found(service, 'valid', { requests: { act: ['DELETE', '/'] } })).toMatchObject([{ level: 'warning' }]);
});

test('an update meets one of a field whose name resembles a password', async () => {
  const [first] = await found('update', 'passengers', { requests: { act: ['PATCH', '/', { title: 'c' }] } });
  expect(first).toMatchObject({ level: 'error', requests: ['act', 'act {"passengers":"changed"}'] });
});
