/** `simTest` in a user's project, beside Vitest's own `test`. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { fullOnly } from '../../../src/fixtures/effort.js';
import { UserProject } from '../../fixtures/user-project.js';

const fixture = (name: string): string => readFileSync(new URL(`./fixtures/${name}`, import.meta.url), 'utf8');

const project = new UserProject({
  'habits.test.js': fixture('habits.js'),
  'failures.test.js': fixture('failures.js'),
  'parallel-hooks.test.js': fixture('parallel-hooks.js'),
  'order.sim.js': `import assert from 'node:assert/strict';
    import { expect } from 'chai';
    import { simulation } from 'kelpie-dst';
    export const ofNode = simulation('node', () => assert.deepEqual({ lines: [2] }, { lines: [9] }));
    export const ofChai = simulation('chai', () => void expect({ lines: [2] }).to.eql({ lines: [9] }));`,
  'order.spec.js': `import { check } from 'kelpie-dst';
    import { ofChai } from './order.sim.js';
    (globalThis.it ?? (await import('node:test')).it)('order', () => check(ofChai));`,
});
afterAll(() => project.remove());

test.each(['KELPIE_SEEDS=3', ...fullOnly('PLAIN=1')])("Vitest's API works with %s", (variable) => {
  const { code, output } = project.shell(`${variable} vitest run habits`);
  expect(output).toContain('27 passed | 5 expected fail | 5 skipped | 1 todo');
  expect(code).toBe(0);
  expect(project.read('__snapshots__/habits.test.js.snap').match(/^exports/gm)).toHaveLength(1);
});

test('hooks run in parallel if the config says so', () => {
  const { code, output } = project.shell('KELPIE_SEEDS=3 vitest run parallel-hooks --sequence.hooks=parallel');
  expect(code, output).toBe(0);
  expect(output).toContain('3 passed');
});

describe('a failure', () => {
  let reports: readonly string[];
  beforeAll(() => {
    reports = project
      .shell('KELPIE_FROM=500 vitest run failures')
      .output.split(/^ FAIL /m)
      .slice(1);
  });

  test.each([
    ['diff', /seed 500, after 1 seed \(failed assertion\)[^]*^- +"cup",\n\+ +"mug",[^]*\| +expect\(lines\)/m],
    ['own assertion', /\(violation\)\n\nthere are 1 lines[^]*\d\| +simTest\('own/],
    ['soft in a host', /expected 7 to be \+0[^]*KELPIE_SEED=500/],
    ['eventually', /it is paid within 200 ms[^]*Received: "open"/],
    ['nothing found', /the check returned undefined/],
    ['file snapshot', /mismatched/],
    ['artifact', /used recordArtifact.*use annotate/],
  ])('%s', (name, expected) => {
    expect(reports.filter((report) => report.split('\n')[0]?.endsWith(`> ${name}`))).toEqual([expect.stringMatching(expected)]);
  });
});

test.each([
  'kelpie-dst run --seed 0 --scenario ./order.sim.js#node',
  'node --test order.spec.js',
  ...fullOnly(
    'kelpie-dst run --seed 0 --scenario ./order.sim.js#chai',
    'node node_modules/mocha/bin/mocha.js --timeout 0 order.spec.js',
    "node --experimental-vm-modules node_modules/jest/bin/jest.js --transform '{}' --testTimeout 300000 order.spec",
  ),
])('%s prints the diff once, and no crash', (command) => {
  const { code, output } = project.shell(command);
  expect(code).toBe(1);
  expect(output.match(/^ *[+-] +[29]$/gm), output).toHaveLength(2);
  expect(output).not.toContain('crash');
});

test('the README shows the failure of its test', () => {
  const [, code = '', shown = 'none'] =
    /^(\/\/ pay\.test\.js\n[^]*?)^```\n\n```text\n([^]*?)^```/m.exec(readFileSync('README.md', 'utf8')) ?? [];
  const fresh = new UserProject({ 'pay.test.js': code });
  onTestFinished(() => fresh.remove());
  const { output } = fresh.shell('vitest run');
  for (const part of shown.split(/\.\.\.\n?/)) expect(output).toContain(part);
});
