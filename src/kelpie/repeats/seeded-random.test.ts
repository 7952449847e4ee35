/** A later release may continue an operation, so the values of a seed must never change. */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { seededRandom, uuid } from './seeded-random.js';

test.each(['', 'ü', 'f'.repeat(76), 'f'.repeat(200)])('the blocks are SHA-256 of the seed and a counter: %#', (seed) => {
  const random = seededRandom(seed);
  const blocks = Array.from({ length: 1_002 }, (_, counter) => hash('sha256', `${seed} ${counter}`));
  const hexOf = (length: number): string => Buffer.from(random.bytes(length)).toString('hex');
  expect(hexOf(32 * 1_000 + 5)).toBe(blocks.join('').slice(0, 2 * (32 * 1_000 + 5)));
  expect(hexOf(32)).toBe(blocks[1_001]);
});

test.each([
  [0x00, '00000000-0000-4000-8000-000000000000'],
  [0xff, 'ffffffff-ffff-4fff-bfff-ffffffffffff'],
])('a UUID of the byte %i has only the version and the variant changed', (byte, expected) => {
  expect(uuid({ bytes: (length) => new Uint8Array(length).fill(byte) })).toBe(expected);
});
