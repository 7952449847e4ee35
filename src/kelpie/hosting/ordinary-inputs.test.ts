import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { RealRandom } from '../../real/random.js';
import { RunInputs } from '../repeats/recorded-inputs.js';
import { seededRandom } from '../repeats/seeded-random.js';
import { replaceOrdinaryInputs } from './ordinary-inputs.js';

const inputScope = replaceOrdinaryInputs();
const FIXED = { 'Date.now': 86_400_000, 'Math.random': 0.5, randomUUID: 'id' };
const fixed = { input: (source) => FIXED[source] };
class Stamp extends Date {}
const all = () => [Date.now(), new Date().getTime(), new Stamp().getTime(), Date(), Math.random(), randomUUID(), crypto.randomUUID()];

test('code of an operation gets its time and randomness from the inputs, also after an await', async () => {
  const day = FIXED['Date.now'];
  expect(await inputScope.run(fixed, () => sleep(1).then(all))).toEqual([day, day, day, new Date(day).toString(), 0.5, 'id', 'id']);
});

test('Temporal.Now shows the time of the operation, in any zone', () => {
  const readings = () =>
    [Temporal.Now.instant(), Temporal.Now.plainDateTimeISO('Asia/Tokyo'), Temporal.Now.plainDateISO('-01:00')].map(String);
  expect(inputScope.run(fixed, readings)).toEqual(['1970-01-02T00:00:00Z', '1970-01-02T09:00:00', '1970-01-01']);
  expect(readings()[0]).not.toMatch(/^1970/);
});

test('each value is taken once, even after a second replacement', () => {
  const sources = [];
  replaceOrdinaryInputs().run({ input: (source, take) => sources.push(source) && take(new RealRandom()) }, all);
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
  const draw = (seed) => inputScope.run({ input: (_, take) => take(seededRandom(seed)) }, () => [randomUUID(), Math.random()]);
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
    const values = inputScope.run({ input: inputs.next.bind(inputs) }, () => Array.from({ length: 20_000 }, draw));
    return { last: values.at(-1), stored: inputs.close(0) };
  };
  const first = run();
  expect(run(first.stored)).toEqual(first);
});

/** Runs code in an operation whose run keeps the timers, and lets none of them fire by itself. */
function timersOf(code) {
  const timers = [];
  const setTimer = (timer) => {
    timers.push(timer);
    return () => undefined;
  };
  return { timers, value: inputScope.run({ ...fixed, setTimer }, code) };
}

test('a run decides when the timers of its code fire, and they fire as its code', async () => {
  const seen = [];
  const { timers, value } = timersOf(() => [setTimeout((given) => seen.push([given, Date.now()]), 1.5, 'given'), sleep(1, 'slept')]);
  await sleep(20);
  expect([seen, await Promise.race([value[1], Promise.resolve('waits')]), timers.map(({ delayMs }) => delayMs)]).toEqual([
    [],
    'waits',
    [1, 1],
  ]);
  for (const timer of timers) timer.fire();
  expect([seen, await value[1]]).toEqual([[['given', FIXED['Date.now']]], 'slept']);
});

test('a timer that is cleared, aborted or without a reference is not awaited, and a cleared one never fires', async () => {
  const callback = vi.fn();
  const { timers, value } = timersOf(() => {
    clearTimeout(setTimeout(callback, 5));
    setTimeout(callback, 5).unref();
    return sleep(5, null, { signal: AbortSignal.abort() });
  });
  await expect(value).rejects.toThrow('aborted');
  timers[0].fire();
  expect([timers.map((timer) => timer.isAwaited()), callback.mock.calls]).toEqual([[false, false, false], []]);
});

test('a timer that has fired early fires again after refresh', async () => {
  const callback = vi.fn();
  const { timers, value } = timersOf(() => setTimeout(callback, 5));
  timers[0].fire();
  value.refresh();
  await vi.waitFor(() => expect(callback).toHaveBeenCalledTimes(2));
});
