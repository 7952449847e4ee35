import fc from 'fast-check';
import { expect, test } from 'vitest';
import { SECOND } from '../../core/time.js';
import { retryAfterMicros } from './peer-responses.js';

const waitFor = (after) => retryAfterMicros({ headers: { 'retry-after': after } }, { wallMicros: () => 0 });

test('a date in Retry-After means what it means to Date', () => {
  const seconds = fc.integer({ min: 0, max: 2 ** 32 });
  fc.assert(fc.property(seconds, (given) => waitFor(new Date(given * 1_000).toUTCString()) === given * SECOND));
});

test.each(['soon', 'Sun, 06 Abc 1994 08:49:37 GMT', '-1'])('Retry-After: %s asks for no wait', (after) => expect(waitFor(after)).toBe(0));
