import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { RaceRequest } from '../definition.js';
import { SignedRequests } from './signed-requests.js';

const TEN_MINUTES_MS = 600_000;
const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => vi.useRealTimers());

/** The first attempt comes ten minutes after the setup, and the retry ten minutes after that. */
function attemptsOf(make: () => RaceRequest) {
  const caveats: string[] = [];
  const evaluate = vi.fn(() => new Map([['hook', make()]]));
  const requests = new SignedRequests(evaluate(), evaluate, ({ id }) => void caveats.push(id));
  vi.advanceTimersByTime(TEN_MINUTES_MS);
  const first = requests.attemptOf('hook');
  vi.advanceTimersByTime(TEN_MINUTES_MS);
  return { first, retry: requests.attemptOf('hook'), caveats, evaluations: evaluate.mock.calls.length };
}

const jwt = (claims: object): string => `Bearer eyJhbGciOiJIUzI1NiJ9.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.mac`;

test.each<[string, (nowMs: number) => RaceRequest]>([
  ['a header', (nowMs) => ['POST', '/', 'paid', { 'stripe-signature': `t=${nowMs}` }]],
  ['the body', (nowMs) => ['POST', '/', { event: 'bounced', signature: { timestamp: nowMs } }]],
  ['the header of PayPal', (nowMs) => ['POST', '/', 'paid', { 'paypal-transmission-sig': `${nowMs}` }]],
  ['the authorization of AWS', (nowMs) => ['POST', '/', 'paid', { authorization: `AWS4-HMAC-SHA256 Signature=${nowMs}` }]],
  ['the query', (nowMs) => ['POST', `/?order=1&expires=${nowMs}&sig=${nowMs}`]],
  ['a string of JSON', (nowMs) => ['POST', '/', JSON.stringify({ MessageId: 'a', Timestamp: nowMs, Signature: `${nowMs}` })]],
  [
    'a form',
    (nowMs) => ['POST', '/', new URLSearchParams({ timestamp: `${nowMs}`, token: `${nowMs}`, signature: `${nowMs}` }).toString(), FORM],
  ],
  ['a JWT that has expired', (nowMs) => ['POST', '/', 'paid', { authorization: jwt({ exp: nowMs / 1_000 + 300 }) }]],
])('each attempt gets a new signature in %s', (_where, at) => {
  expect(attemptsOf(() => at(Date.now()))).toMatchObject({ first: at(TEN_MINUTES_MS), retry: at(2 * TEN_MINUTES_MS), caveats: [] });
});

test('a request without a signature keeps its random key and its valid token', () => {
  const make = (): RaceRequest => ['POST', '/', '', { 'idempotency-key': crypto.randomUUID(), authorization: jwt({ exp: 86_400 }) }];
  expect(attemptsOf(make).evaluations).toBe(1);
});

test.each<[string, () => RaceRequest]>([
  ['id', () => ['POST', '/', 'paid', { 'webhook-id': crypto.randomUUID(), 'webhook-signature': `${Date.now()}` }]],
  ['body', () => ['POST', '/', `paid at ${Date.now()}`, { 'webhook-signature': `${Date.now()}` }]],
])('a retry stays the same event if each evaluation has another %s, and a caveat says that its signature is old', (_part, make) => {
  const { first, retry, caveats } = attemptsOf(make);
  expect(first?.[3]?.['webhook-signature']).toBe(`${TEN_MINUTES_MS}`);
  expect(retry).toBe(first);
  expect(caveats).toEqual(['races/stale-signature/hook']);
});
