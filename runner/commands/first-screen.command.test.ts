/** Reports of programs that print much or never end, from a command and from a test. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const NOISY = `async (sim) => {
  await sim.host('worker', async () => { for (let nth = 0; nth < 200; nth++) console.log('line', nth); }).finished;
  sim.assert(false, 'it is wrong');
}`;
const simulationOf = (options: string, body: string): string =>
  `import { simulation } from 'kelpie-dst'; import fs from 'node:fs';\nexport default simulation('it', ${options}, ${body});`;

const project = new UserProject({
  'kelpie-dst.config.js': 'export default {};',
  'noisy.sim.js': simulationOf('{}', NOISY),
  // A report names a call from 5,000 repetitions on.
  'polls.sim.js': simulationOf(
    '{ timeoutMs: 300 }',
    "async (sim) => { for (let nth = 1; !fs.existsSync('ready'); nth++) if (nth % 10 === 0) await sim.sleep(1); }",
  ),
  'spins.sim.js': simulationOf(
    "{ faults: ['disk/short-write'] }",
    `async (sim) => { for (let round = 0, file = fs.openSync('notes', 'a'); round < 500; round++, await sim.sleep(10))
      for (let text = 'a line', left = 6; left > 0; text = '') left -= fs.writeSync(file, text); }`,
  ),
  'some.test.js': `import { simTest } from 'kelpie-dst/vitest'; import fs from 'node:fs';
    simTest('saves', { seeds: 1 }, () => fs.writeFileSync('saved.txt', ''));
    simTest('loads', { seeds: 1 }, () => void fs.readFileSync('saved.txt'));
    simTest('has defaults', { seeds: 1 }, (sim) => sim.assert(fs.existsSync('optional.json'), 'no settings'));
    simTest('prints', { seeds: 1 }, ${NOISY});`,
});
afterAll(() => project.remove());

test.each(['run --seed 0', 'run --seed 0 --logs', 'replay 0 --logs'])('%s prints the output of hosts last, with their names', (command) => {
  const lines = project.shell(`kelpie-dst ${command} --scenario ./noisy.sim.js 2>&1`).output.split('\n');
  expect(lines.indexOf('it is wrong')).toBe(2);
  expect(lines.filter((line) => /line \d/.test(line) && !line.includes('worker'))).toEqual([]);
  expect(lines.findLast((line) => /line \d/.test(line))).toMatch(/worker\]? +line 199$/);
});

test('a test prints that output after its failure, and advises only about a file that an earlier test wrote', () => {
  const { output } = project.shell('vitest run some 2>&1');
  expect(output.match(/This run has not found.*/g)).toEqual([expect.stringContaining("saved.txt, which the test 'saves' wrote")]);
  expect(output.indexOf('it is wrong')).toBeLessThan(output.search(/line \d/));
  const [, path = ''] = /10 of 200 lines that hosts printed; all are in (.*):/.exec(output) ?? [];
  expect(project.read(path)).toMatch(/^\[worker\] line 0\n/);
});

test('names a call that repeats until the time is up', () => {
  expect(project.shell('kelpie-dst run --scenario ./polls.sim.js --seed 0').output).toMatch(
    /test keeps repeating a call, about .* times so far: reads the status of app\/ready {2}\(polls.sim.js:2\)/,
  );
});

test('names a call that repeats within one event', () => {
  expect(project.shell('kelpie-dst run --scenario ./spins.sim.js --seed 0 --hang-timeout 2s').output).toMatch(
    /no progress .*\n {2}test keeps making calls .*: writes to app\/notes {2}\(spins.sim.js:3\)/,
  );
});
