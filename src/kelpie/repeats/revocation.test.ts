import { expect, test } from 'vitest';
import { KelpieError } from '../values/errors.js';
import { dismissed } from './revocation.js';

function dismissWith(code, remains?) {
  return dismissed({ mayHaveEffect: true }, { request: 'key/1', target: { key: 'lab:ann' } }, async ({ noteRemains }) => {
    if (remains !== undefined) noteRemains?.(remains);
    throw new KelpieError(code, 'a test');
  });
}

test.each([
  ['idempotency-mismatch', undefined],
  ['actor-error', 'effects'],
  ['not-found', 'final'],
])('a call that a repeat leaves out has had an effect if its actor responds with %s and the remains %s', async (code, remains) => {
  expect(await dismissWith(code, remains)).toBeUndefined();
});

test.each(['actor-error', 'corrupted'])('it is asked about again if its actor cannot be activated, with %s', async (code) => {
  await expect(dismissWith(code)).rejects.toMatchObject({ retriable: true, message: expect.stringMatching(/lab:ann .*a test/) });
});
