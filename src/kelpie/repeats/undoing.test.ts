import { expect, test } from 'vitest';
import { labActor } from '../fixtures/lab.js';
import { effectOf, undoesOneOf } from './undoing.js';

const call = (operation, payload) => ({ target: labActor('shop'), operation, payload });

test('an effect keeps little of a large argument, and can still be undone', () => {
  const order = { rows: Array.from({ length: 50_000 }, (_, row) => row), id: 'o1', text: 'x'.repeat(500_000) };
  const effect = effectOf(call('book', order), null);
  expect(JSON.stringify([...effect.values]).length).toBeLessThan(10_000);
  const undoes = (payload) => undoesOneOf(call('cancel', payload), [effect]);
  expect([order, 'o1', order.text, `${order.text}y`].map(undoes)).toEqual([true, true, true, false]);
});
