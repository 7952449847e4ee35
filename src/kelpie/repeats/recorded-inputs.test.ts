import { expect, test } from 'vitest';
import { RealRandom } from '../../real/random.js';
import { recordedRandom, RunInputs } from './recorded-inputs.js';

function run(stored) {
  const inputs = new RunInputs(new RealRandom(), { entries: [{ inputs: stored }] }, 1);
  return { inputs, random: recordedRandom((source, take) => inputs.next(source, take)) };
}

test('the values of ctx are read as 0.11.0 has stored them', () => {
  const { inputs, random } = run('[["int 1000",7],["time",5],["time",6],["Date.now",9,2]]');
  const now = () => inputs.next('Date.now', () => 1);
  const time = () => inputs.next('time', () => 2);
  expect([now(), random.int(1_000), time(), now(), time(), now()]).toEqual([9, 7, 5, 9, 6, 9]);
});

test('the clock advances at a tick, and otherwise once a second', () => {
  const { inputs } = run();
  const readAt = (real) => inputs.next('Date.now', () => real);
  expect([readAt(5), readAt(700), inputs.tick(), readAt(701), readAt(1_700), readAt(1_701)]).toEqual([5, 5, undefined, 701, 701, 1_701]);
});

test.each([
  ['makes', true],
  ['leaves out', false],
])('a repeat that %s a read gets the values that came before and after it', (_, reads) => {
  const entries = [{ mayHaveEffect: false }, { mayHaveEffect: true }];
  const values = (repeated, call) => {
    const inputs = new RunInputs(new RealRandom(), { entries }, repeated);
    const take = () => [inputs.next('Date.now', () => repeated), inputs.next('int', (random) => random.int(2 ** 40))];
    return [take(), call(inputs, 0), take(), take(), call(inputs, 1)];
  };
  const first = values(0, (inputs, number) => void (entries[number].inputs = inputs.close(number)));
  expect(values(2, (inputs, number) => void (reads && inputs.pass(number)))).toEqual(first);
});

test('a repeat that makes a read gets the time for an effect that a run without the read has added', () => {
  const entries = [
    { mayHaveEffect: false, inputs: '[["Date.now",9]]' },
    { mayHaveEffect: true, isExtra: true },
  ];
  const inputs = new RunInputs(new RealRandom(), { entries }, 2);
  inputs.pass(0);
  expect(inputs.next('Date.now', () => 1)).toBe(9);
});

test('no value comes twice, in one run, its forks, or two runs', () => {
  const values = [run(), run()].flatMap(({ random }) =>
    [random, random, random.fork('a'), random.fork('a')].map((one) => one.bytes(40).join()),
  );
  expect(new Set(values).size).toBe(8);
});
