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

test('a run that has seen an initial or migrated state stores it once, and its fields are plain', () => {
  const initial = () => JSON.parse(CONSENT);
  for (const memory of [new ActorMemory(undefined, initial), new ActorMemory('{}', initial, CONSENT)]) {
    expect(Object.getOwnPropertyDescriptor(memory.state, 'mail')).toMatchObject({ writable: true });
    expect(memory.changed('a', 'compared')).toBe('unchanged');
    expect(memory.changed('a', 'seen')).toEqual({ text: CONSENT });
    memory.committed = CONSENT;
    expect(memory.changed('a', 'assigned')).toBe('unchanged');
  }
});

test('an initial null is stored only when it is assigned', () => {
  const memory = new ActorMemory(undefined, () => null);
  expect([memory.changed('a', 'seen'), memory.changed('a', 'assigned')]).toEqual(['unchanged', { text: 'null' }]);
});

test('a random initial state survives a rollback, and not a deletion', () => {
  let id = 0;
  const memory = new ActorMemory(undefined, () => ({ id: ++id }));
  memory.restore();
  expect(memory.state).toEqual({ id: 1 });
  memory.committed = undefined;
  expect(memory.state).toEqual({ id: 2 });
});

test('a change inside an instance of a class in the initial state is noticed and rolled back', () => {
  class Account {
    balance = 100;
  }
  const memory = new ActorMemory(undefined, () => ({ account: new Account() }));
  memory.hasSchema = true;
  (memory.state as { account: Account }).account.balance -= 30;
  expect(memory.difference(memory.changed('a', 'compared'))).toBe('rewritten');
  memory.restore();
  expect(memory.state).toEqual({ account: { balance: 100 } });
});
