import { expect, it } from 'vitest';
import { isRetriable, KELPIE_ERROR_CODES } from '../../src/kelpie/values/errors.js';
import { REFUSALS } from './refusals.js';

it('knows every error code of the runtime, and whether a retry can help', () => {
  const expected = KELPIE_ERROR_CODES.map((code) => [code, isRetriable(code) ? 'retriable' : 'final'] as const);
  expect(new Map([...REFUSALS].map(([code, { kind }]) => [code, kind]))).toEqual(new Map(expected));
});
