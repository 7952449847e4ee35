import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { simulation } from '../node/simulation.js';
import { comparableOutput } from './printed-output.js';

test.each([
  ['Error: no\n    at one (a.js:1:2)\n    at b.js:3:4\nnext', 'Error: no\nnext'],
  ['    at one (a.js:1:2)', ''],
  [JSON.stringify({ stack: 'Error: no\n    at one (C:\\a.js:1:2)\n    at b.js:3:4', id: 7 }), '{"stack":"Error: no","id":7}'],
  ['    at Array.map (<anonymous>)\n    at async Promise.all (index 0)\n    at Socket.emit (node:events:5:2)', ''],
  ['  at noon\n  at 12:00:30 (late)', '  at noon\n  at 12:00:30 (late)'],
  ['arrived at 12:00', 'arrived at 12:00'],
  ['failed\n  \u001b[90m    at runNextTicks (node:internal/process/task_queues:64:3)\u001b[39m', 'failed'],
])('stack frames do not count: %j', (text, expected) => expect(comparableOutput(text)).toBe(expected));

test('a program that prints something else each time is not deterministic', async () => {
  let runs = 0;
  const printing = (text: () => unknown) => simulation('prints', (sim) => sim.host('one', async () => console.log(text())).finished);
  expect(
    await checkSeeds(
      printing(() => new Error('same')),
      { seeds: 20 },
    ),
  ).toBeUndefined();
  const failure = await checkSeeds(
    printing(() => runs++),
    { seeds: 20 },
  );
  expect(failure?.run.verdict).toBe('nondeterminism');
  expect(failure?.run.reason).toContain('the programs printed something else');
});
