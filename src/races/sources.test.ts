import { expect, test } from 'vitest';
import { randomOf } from '../sim/random.js';
import { daysAhead, patternOf, routeOf } from './sources.js';

const UUID = 'abcdefab-face-4bad-a1b2-0123456789ab';

test.each([
  ['user:7:cart', 'user:#:cart'],
  ['page_1', 'page_#'],
  ['account-balance-704370001', 'account-balance-#'],
  [`order_${UUID}`, 'order_#'],
  [UUID, '#'],
  ['number_of_orders_of_today', 'number_of_orders_of_today'],
  ['v2:sess:V1StGXR8_Z5jdHi6B-myT', 'v2:sess:#'],
])('the key %s has the pattern %s', (key, pattern) => expect(patternOf(key)).toBe(pattern));

test('a usual TTL is on the same day some minutes later', () => {
  const daysAfter = (minutes: number) => [1, 12, 24, 36, 720].map((hours) => daysAhead((hours * 60 - minutes) * 60_000) + 0);
  expect([daysAfter(0), daysAfter(10)]).toEqual([
    [0, 0, 1, 1, 30],
    [0, 0, 1, 1, 30],
  ]);
});

test('generated tokens share one pattern', () => {
  const random = randomOf(1);
  const tokens = Array.from({ length: 20_000 }, () => Buffer.from(random.bytes(16)).toString('base64url'));
  expect([...new Set(tokens.map(patternOf))]).toEqual(['#']);
});

test.each([
  ['/v1/orders/17/pay?at=3', '/v1/orders/#/pay'],
  [`/users/u1/orders/${UUID}`, '/users/#/orders/#'],
  ['/b2b-views', '/b2b-views'],
  ['/transferMoneyToAnotherAccount', '/transferMoneyToAnotherAccount'],
])('the path %s has the route %s', (path, route) => expect(routeOf('post', path)).toBe(`POST ${route}`));

test('escaped letters in a route are no ids', () => {
  expect(routeOf('POST', encodeURI('/订单/7/支付'))).toBe('POST /订单/#/支付');
});
