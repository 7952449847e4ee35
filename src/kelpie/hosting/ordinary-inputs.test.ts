import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { RealRandom } from '../../real/random.js';
import { RunInputs } from '../repeats/recorded-inputs.js';
import { seededRandom } from '../repeats/seeded-random.js';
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
  replaceOrdinaryInputs().run((source, take) => sources.push(source) && take(new RealRandom()), all);
  expect(sources).toEqual([...Array(4).fill('Date.now'), 'Math.random', 'randomUUID', 'randomUUID']);
});

test('a mock of Date.now does not change new Date() in other code', () => {
  const mock = vi.spyOn(Date, 'now').mockReturnValue(5);
  const date = new Date();
  mock.mockRestore();
  expect(date.getTime()).toBeGreaterThan(5);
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

test('a seed determines well-formed values, which later releases must keep', () => {
  const draw = (seed) =>
    inputScope.run(
      (_, take) => take(seededRandom(seed)),
      () => [randomUUID(), Math.random()],
    );
  expect(draw('a')).toEqual(['e7fc2e46-e57d-4c98-ba83-1fc3b6285c63', 0.8806490404375777]);
  expect(draw('b')[0]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});

test.each([
  ['randomUUID', () => randomUUID()],
  ['Math.random', () => Math.random()],
  ['Date.now', () => Date.now()],
])('a repeat gets the same 20,000 values of %s', (_, draw) => {
  const run = (stored) => {
    const inputs = new RunInputs(new RealRandom(), { entries: [{ inputs: stored }] }, 1);
    const values = inputScope.run(inputs.next.bind(inputs), () => Array.from({ length: 20_000 }, draw));
    return { last: values.at(-1), stored: inputs.before(0) };
  };
  const first = run();
  expect(run(first.stored)).toEqual(first);
});
