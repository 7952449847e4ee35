import fc from 'fast-check';
import { expect, it } from 'vitest';
import { pooledUtf8 } from './pooled-text.js';

it('encodes like the encoder, and no later text changes an earlier one', () => {
  const texts = fc.sample(fc.tuple(fc.string({ unit: 'binary' }), fc.constantFrom(1, 30, 900), fc.nat(6)), { seed: 1, numRuns: 400 });
  const encoded = texts.map(([text, times, front]) => pooledUtf8(text.repeat(times), front));
  expect(encoded.map((bytes) => bytes.toHex())).toEqual(
    texts.map(([text, times, front]) => Buffer.from('\0'.repeat(front) + text.repeat(times)).toHex()),
  );
});
