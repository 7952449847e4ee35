import { expect, test } from 'vitest';
import { actorRef } from '../values/ids.js';
import { OwnerCache } from './owner-cache.js';

const actor = (i: number) => actorRef('a', `${i}`).key;

test('remembers the last owner of each actor until it is deleted', () => {
  const owners = new OwnerCache(3);
  owners.set(actor(1), 'n1');
  owners.set(actor(2), 'n2');
  owners.set(actor(1), 'n3');
  expect([1, 2, 3].map((i) => owners.get(actor(i)))).toEqual(['n3', 'n2', undefined]);
  owners.delete(actor(1));
  expect(owners.get(actor(1))).toBeUndefined();
});

test('forgets the oldest entries beyond its limit, one at a time', () => {
  const owners = new OwnerCache(3);
  for (let i = 1; i <= 5; i++) owners.set(actor(i), `n${i}`);
  expect([1, 2, 3, 4, 5].map((i) => owners.get(actor(i)))).toEqual([undefined, undefined, 'n3', 'n4', 'n5']);
  // Replacing an entry removes no other one.
  owners.set(actor(3), 'n9');
  expect([3, 4, 5].map((i) => owners.get(actor(i)))).toEqual(['n9', 'n4', 'n5']);
});

test('forgets the oldest eighth at once when it is full, so that not every new entry has to search for the oldest one', () => {
  const owners = new OwnerCache(80);
  const known = (): number => Array.from({ length: 200 }, (_, i) => owners.get(actor(i))).filter((node) => node !== undefined).length;
  const sizes = Array.from({ length: 200 }, (_, i) => {
    owners.set(actor(i), 'n1');
    return known();
  });
  expect(Math.max(...sizes)).toBe(80);
  const shrunk = sizes.filter((size, i) => size < (sizes[i - 1] ?? 0));
  expect(new Set(shrunk)).toEqual(new Set([70]));
  expect(shrunk).toHaveLength(11);
  expect(owners.get(actor(199))).toBe('n1');
});
