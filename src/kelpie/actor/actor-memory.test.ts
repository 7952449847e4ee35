import { expect, test } from 'vitest';
import { ActorMemory } from './actor-memory.js';

test('a change of an initial state with shared objects is stored, rolled back, and not seen by others', () => {
  const defaults = { carts: [{ items: [] as string[] }] };
  const [memory, other] = [new ActorMemory(undefined, () => defaults), new ActorMemory(undefined, () => defaults)];
  (memory.state as typeof defaults).carts[0]?.items.push('mug');
  expect(memory.changed('cart:c1')).toEqual({ text: '{"carts":[{"items":["mug"]}]}' });
  expect(other.state).toEqual({ carts: [{ items: [] }] });
  memory.restore();
  expect(memory.state).toEqual({ carts: [{ items: [] }] });
});
