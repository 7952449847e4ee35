import { expect, test } from 'vitest';
import { RecordedHistory } from './history.js';
import { keyedOperationText } from './keyed-operations.js';

test.each([
  ['read', ['x', null], ['x', 11], 'read x -> 11'],
  ['read', ['y', null], ['y', null], 'read y -> null'],
  ['read', ['y', null], undefined, 'read y'],
  ['cas', ['x', [1, 2]], ['x', false], 'cas x [1,2] -> false'],
  ['write', ['x', 2], ['x', 2], 'write x 2'],
  ['write', ['x', 1], false, 'write x 1 -> false'],
  ['write', ['a key, with "quotes"', null], null, 'write a key, with "quotes" null'],
  ['write', 3, null, undefined],
])('%s of %j with the result %j is shown as %s', (name, input, output, shown) => {
  expect(keyedOperationText(name, input, output)).toBe(shown);
});

async function violationOf(write, read, result) {
  const history = new RecordedHistory('register', 'serializable');
  await history.operation('ann', 'write', write, async () => {});
  await history.operation('ben', 'read', read, async () => result);
  return history.judge().violation;
}

test('a history with keys has one text for reports, and another for hashes and ids', async () => {
  expect(await violationOf(['x', 1], ['x', null], ['x', null])).toMatchObject({
    seen: 'ben: read ["x",null] = ["x",null] is impossible after ann: write ["x",1]',
    shown: 'ben: read x -> null is impossible after ann: write x 1',
  });
});

test('a register without keys keeps the pairs that it holds', async () => {
  const violation = await violationOf(['x', 2], null, ['x', 1]);
  expect(violation.seen).toBe('ben: read = ["x",1] is impossible after ann: write ["x",2]');
  expect(violation.shown).toBeUndefined();
});

test('the title of a long order keeps its end, which decides', async () => {
  const history = new RecordedHistory('register', 'serializable');
  for (const value of [1, 2, 3, 4]) await history.operation('ann', 'write', ['x', value], async () => {});
  await history.operation('ben', 'read', ['x', null], async () => ['x', 2]);
  expect(history.judge().violation.title).toBe('ben: read x -> 2 is impossible after ..., ann: write x 3, ann: write x 4');
});
