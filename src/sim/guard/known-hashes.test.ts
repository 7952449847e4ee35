// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import { createSecretKey } from 'node:crypto';
import { expect, test } from 'vitest';
import { hashCall, keepHash, knownHash } from './known-hashes.js';

test('calls that differ in any argument have different names', () => {
  const lists = [
    ['1'],
    [1],
    [Buffer.of(1)],
    [Buffer.of(1, 2)],
    [1, 2],
    ['1,2'],
    [{ N: 2 }],
    [{ N: 4 }],
    [{ r: 2 }],
    ['N', 2],
    [undefined],
    [],
  ];
  expect(new Set(lists.map((args) => hashCall('scrypt', args))).size).toBe(lists.length);
});

test.each([new ArrayBuffer(1), createSecretKey('a', 'utf8'), { inner: {} }, 'a'.repeat(2_000)])(
  'argument %# is not remembered',
  (value) => {
    keepHash(hashCall('opaque', [value]), 'hash');
    expect(knownHash(hashCall('opaque', [value]))).toBeUndefined();
  },
);

test('a program that wipes its key does not change the known one', () => {
  const call = hashCall('wiped', ['password']);
  keepHash(call, Buffer.of(7)).fill(0);
  (knownHash(call) as Buffer).fill(0);
  expect(knownHash(call)).toStrictEqual(Buffer.of(7));
});
