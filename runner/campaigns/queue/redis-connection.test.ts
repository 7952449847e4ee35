import { expect, test } from 'vitest';
import { answersOf, whyUnfit } from './redis-connection.js';

test.each([
  ['# Server\r\nredis_version:5.0.14\r\nredis_mode:standalone\r\n', 'has version 5.0.14, and the oldest supported version is 6.2'],
  ['redis_version:6.0.16\r\n', 'has version 6.0.16'],
  ['redis_version:6.2.0\r\n', undefined],
  ['redis_version:7.0.15\r\n', undefined],
  ['redis_version:10.1.0\r\n', undefined],
  ['redis_version:7.0.15\r\nredis_mode:standalone\r\n# Memory\r\nmaxmemory_policy:noeviction\r\n', undefined],
  ['maxmemory_policy:allkeys-lru\r\n', '(maxmemory-policy allkeys-lru); set it to noeviction'],
  ['redis_mode:cluster\r\n', "--queue-name '{nightly}'"],
  ['', undefined],
])('judges the server that says %j', (info, says) => {
  if (says === undefined) expect(whyUnfit(info, 'nightly')).toBeUndefined();
  else expect(whyUnfit(info, 'nightly')).toContain(says);
});

test('a cluster can keep a storm with a hash tag', () => {
  expect(whyUnfit('redis_mode:cluster\r\n', '{nightly}')).toBeUndefined();
});

test('one error among the answers is thrown', () => {
  expect(
    answersOf([
      [null, 1],
      [null, 'two'],
    ]),
  ).toEqual([1, 'two']);
  expect(() =>
    answersOf([
      [null, 1],
      [new Error('WRONGTYPE'), undefined],
    ]),
  ).toThrow('WRONGTYPE');
});
