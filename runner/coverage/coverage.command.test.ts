/** Coverage of programs. The oracle is Vitest's own measurement of the same code, called directly by a test. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { UserProject } from '../fixtures/user-project.js';
import { COVERED_PROJECT, expectEqualCoverage, FILES, plain } from './fixtures/covered-project.js';

const project = new UserProject(COVERED_PROJECT);
afterAll(() => project.remove());

test.each([...fullOnly('v8'), 'istanbul'])(
  "Vitest's provider %s covers a program as it covers the same code in a test, and adds both",
  (provider) => expectEqualCoverage(project, provider),
);

test('storm --coverage writes lcov, and lists the catch blocks that no seed reached', () => {
  const { code, output } = project.shell('npx kelpie-dst storm --scenario ./shop.sim.ts --seeds 3 --workers 1 --coverage');
  expect(code, output).toBe(0);
  expect(output.match(/(?<=catch block at ).*/g)).toEqual(['common/rules.ts:27', 'plain.js:27', 'rules.ts:27']);
  const records = project.read('coverage/kelpie-dst/lcov.info').split('end_of_record\n');
  for (const file of FILES) {
    const record = records.find((one) => one.includes(`SF:${file}\n`)) ?? '';
    expect(record.match(/(?<=^DA:)\d+(?=,0$)/gm)?.map(Number), file).toEqual([9, 10, 28, 34, 38]);
    expect(record.match(/(?<=^FNDA:0,).*/gm), file).toEqual(['never', 'unused']);
    // Two calls in each of three seeds. The run that prepares the simulation is no seed, and does not count.
    expect(record, file).toContain('DA:7,6\n');
  }
});

test("Vitest's watch mode runs a test again when a file of its program changes", { tags: 'full' }, async () => {
  const vitest = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', '--watch', 'hosted'], {
    cwd: project.directory,
    env: project.env,
  });
  onTestFinished(() => void vitest.kill());
  let output = '';
  for (const stream of [vitest.stdout, vitest.stderr]) stream.on('data', (part) => (output += part));
  await vi.waitFor(() => expect(output).toContain('Waiting for file changes'), { timeout: 100_000 });
  project.write({ 'plain.js': `${plain}\nthrow new Error('edited');` });
  await vi.waitFor(() => expect(output).toMatch(/RERUN[\s\S]*edited/), { timeout: 100_000 });
});
