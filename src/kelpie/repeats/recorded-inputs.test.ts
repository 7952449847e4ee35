import { expect, test } from 'vitest';
import { RealRandom } from '../../real/random.js';
import { recordedRandom, RunInputs } from './recorded-inputs.js';

function run(stored) {
  const inputs = new RunInputs(new RealRandom(), { entries: [{ inputs: stored }] }, 1);
  return { inputs, random: recordedRandom((source, take) => inputs.next(source, take)) };
}

test('the values of ctx are read and stored as 0.10.0 has them, before all others', () => {
  const { inputs, random } = run('[["int 1000",7],["time",5],["time",5]]');
  const now = () => inputs.next('Date.now', () => 9);
  const time = () => inputs.next('time', () => 6);
  expect([now(), random.int(1_000), time(), now(), time()]).toEqual([9, 7, 5, 9, 5]);
  expect(inputs.before(0)).toMatch(/^\[\["int 1000",7],\["time",5],\["time",5],\["Date.now",9,2],\["seed","[\da-f]{64}"]]$/);
});

test('no value comes twice, in one run, its forks, or two runs', () => {
  const values = [run(), run()].flatMap(({ random }) =>
    [random, random, random.fork('a'), random.fork('a')].map((one) => one.bytes(40).join()),
  );
  expect(new Set(values).size).toBe(8);
});
