import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { replaceOrdinaryInputs } from './ordinary-inputs.js';

const inputScope = replaceOrdinaryInputs();
const FIXED = { 'Date.now': 86_400_000, 'Math.random': 0.5, randomUUID: 'id' };
const fixed = (source) => FIXED[source];
class Stamp extends Date {}
const all = () => [Date.now(), new Date().getTime(), new Stamp().getTime(), Date(), Math.random(), randomUUID(), crypto.randomUUID()];

test('code of an operation gets its time and randomness from the inputs, also after an await', async () => {
  const day = FIXED['Date.now'];
  expect(await inputScope.run(fixed, () => sleep(1).then(all))).toEqual([day, day, day, new Date(day).toString(), 0.5, 'id', 'id']);
});

test('each value is taken once, even after a second replacement', () => {
  const sources = [];
  replaceOrdinaryInputs().run((source, take) => sources.push(source) && take(), all);
  expect(sources).toEqual([...Array(4).fill('Date.now'), 'Math.random', 'randomUUID', 'randomUUID']);
});

test('other code sees no change', async () => {
  const running = inputScope.run(fixed, () => sleep(5));
  for (const values of [all(), inputScope.run(fixed, () => inputScope.run(undefined, all))]) {
    expect(values.filter((value) => Object.values(FIXED).includes(value))).toEqual([]);
  }
  await running;
  const date = inputScope.run(fixed, () => new Date(5));
  expect([date.getTime(), date.constructor === Date, structuredClone(date) instanceof Date, new Stamp() instanceof Stamp]).toEqual([
    5,
    true,
    true,
    true,
  ]);
});
