import { expect, test } from 'vitest';
import { messagesOf } from '../fixtures/messages.js';
import { cachesIn } from './caches.js';

const resultOf = (texts: string[]) => ({ messages: messagesOf(texts) });

test.each([
  [['GET user:1', 'select from users', 'SET user:1'], ['redis user:#']],
  [['GET hits', 'SET hits'], []],
  [['GET done:1', 'update stock set n = 1', 'SET done:1'], []],
])('the caches of %j are %j', (texts, caches) => expect(cachesIn([resultOf(texts)])).toEqual(caches));

test('a key that the next request sets again is no cache, unless it was deleted', () => {
  const fill = ['GET total', 'select from prices', 'SET total'];
  expect(cachesIn([fill, ['GET total']].map(resultOf))).toEqual(['redis total']);
  expect(cachesIn([fill, fill].map(resultOf))).toEqual([]);
  expect(cachesIn([fill, ['DEL total', ...fill]].map(resultOf))).toContain('redis total');
});
