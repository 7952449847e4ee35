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

const CONSENT = '{"mail":{"news":false},"days":[false]}';

test.each([
  ['the whole state', (memory) => memory.assign(JSON.parse(CONSENT))],
  ['a field', ({ state }) => (state.mail.news = false)],
  ['an item', ({ state }) => (state.days[0] = false)],
])('assigning %s its own value stores an initial or migrated state, and reading does not', (_, write) => {
  const initial = () => JSON.parse(CONSENT);
  for (const memory of [new ActorMemory(undefined, initial), new ActorMemory('{}', initial, CONSENT)]) {
    expect(structuredClone(memory.state)).toStrictEqual(initial());
    expect(memory.changed('a')).toBe('unchanged');
    write(memory);
    memory.restore();
    expect(memory.changed('a')).toBe('unchanged');
    write(memory);
    expect(memory.changed('a')).toEqual({ text: CONSENT });
    memory.committed = CONSENT;
    write(memory);
    expect(memory.changed('a')).toBe('unchanged');
    expect(Object.getOwnPropertyDescriptor(memory.state, 'mail')).toMatchObject({ writable: true, enumerable: true });
  }
});
