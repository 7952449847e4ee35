/** Reports call things what they are. */
import { readFile, writeFile } from 'node:fs/promises';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { programs, recorded } from '../runner/fixtures/recorded.js';
import type { Case } from '../src/core/run.js';
import type { SimulationProgram } from '../src/simulation-api/sim.js';
import { plainFailure, plainLog } from './plain-log.js';

async function reportOf(program: SimulationProgram, change?: Partial<Case>): Promise<string> {
  const { run, trace } = await recorded(program, change);
  return [...plainFailure(run), ...plainLog(run, trace)].join('\n');
}

/** Only code outside this package has the lines of a user. */
const usersProgram = async (body: string): Promise<SimulationProgram> =>
  (await import(programs({ 'user.mjs': `export default async (sim) => { ${body} };` })('user.mjs'))).default;

test('a test that hangs names its pending await', async () => {
  expect(await reportOf(await usersProgram('await new Promise(() => {});'))).toMatch(/test awaits a promise since .*user\.mjs:1/);
});

test('an unhandled rejection is no throw', async () => {
  const rejected = await reportOf(async (sim) => {
    void Promise.reject(new Error('down'));
    await sim.sleep(5);
  });
  expect(rejected).toMatch(/^test crashed on an unhandled rejection: Error: down\n[^]*has an unhandled rejection: Error: down/);
  expect(await reportOf(() => Promise.reject(new Error('down')))).toMatch(/^test crashed: Error: down\n[^]*throws Error: down/);
});

test.each([
  [
    'another thread',
    'new Worker("require(\'worker_threads\').workerData.postMessage({ n: 1 })", { eval: true, workerData: port2, transferList: [port2] })',
  ],
  ['the same thread', 'port2.postMessage({ n: 1 })'],
])('a message of %s is shown, and is no timer', async (_, send) => {
  const pathOf = programs({
    'app.cjs': `const { MessageChannel, Worker } = require('worker_threads');
      const { port1, port2 } = new MessageChannel();
      port1.once('message', () => { throw new Error('too early'); });
      ${send};`,
  });
  const report = await reportOf((sim) => sim.host('app', pathOf('app.cjs')).finished);
  expect(report).toMatch(/app +receives the message \{ n: 1 \}/);
  expect(report).not.toContain('timer');
});

test('an early timer is marked', async () => {
  const params = { startMicros: 0, durationMicros: 60_000_000, nodes: ['test'], rate: { numerator: 1, denominator: 1 }, micros: 1_000 };
  const report = await reportOf(
    await usersProgram("await new Promise((resolve) => setTimeout(resolve, 100)); sim.assert(false, 'wrong');"),
    { faults: [{ id: 'clock/timer-early', label: 'clock/timer-early#1', params }], chaosMicros: 60_000_000 },
  );
  expect(report).toMatch(/runs a timer that was set .* ago, .* early.*\n +- clock\/timer-early has shortened timers of test/);
});

test('line ends stay line ends', async () => {
  expect(await reportOf((sim) => sim.assert(false, 'first\r\nsecond'))).toMatch(/^first\n {2}second\n[^]*fails: first.*\n +second$/);
  expect(await reportOf(() => Promise.reject(new Error('first\nsecond\n')))).toMatch(/throws Error: first.*\n +second$/);
});

test('a generated value is shown, however much happens after it', async () => {
  const report = await reportOf(async (sim) => {
    await sim.host('app', async () => {
      await writeFile('size', sim.draw(fc.constant('shrink')));
      for (let read = 0; read < 10; read++) await readFile('size');
      throw new Error('too small');
    }).finished;
  });
  expect(report).toContain('draws "shrink"');
});
