import { expect, test } from 'vitest';
import { timerName, topicOfBytes, withoutIds } from './step-labels.js';

test.each([
  ['POST /orders/17?x=1 HTTP/1.1\r\n', 'POST /orders'],
  ['POST /api/v1/charges/ann HTTP/1.1\r\n', 'POST /api/#/charges'],
  ['POST /orders/17/pay HTTP/1.1\r\n', 'POST /orders/#/pay'],
  ['GET /3f2a9c1e-77aa-4bcd-8123-abcdefabcdef HTTP/1.1\r\n', 'GET /#'],
  ['HTTP/1.1 503 Service Unavailable\r\n', 'response 503'],
  ['Q\0\0\0Acommit\0', 'commit'],
  ['P\0\0\0\n\0insert into transfers values ($1)\0', 'insert into transfers'],
  ['*3\r\n$3\r\nSET\r\n$1\r\na\r\n', 'SET'],
  ['{"the rest":"of a body"}', ''],
])('the topic of %j is %j', (text, topic) => expect(topicOfBytes(new TextEncoder().encode(text))).toBe(topic));

test('paths lose their counters', () => expect(withoutIds('wal/000017.log.tmp4f')).toBe('wal/#.log.#'));

test('timers with jitter have one name', () => {
  expect([100_000, 123_456, 199_999, 30_000_000].map(timerName)).toEqual(['100 ms', 'over 100 ms', 'over 100 ms', '30 s']);
});
