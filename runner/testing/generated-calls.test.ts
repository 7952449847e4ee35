import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { simulation } from '../../src/node/simulation.js';
import { type CheckOptions, checkOf } from './check.js';

function newProject(): string {
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-calls-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'package.json'), '{}');
  return directory;
}

const stack = (more: Record<string, () => unknown> = {}) =>
  simulation('a stack', (sim) => {
    const calls = sim.calls();
    // A case file masks no position of an option, whatever its name.
    const { password } = calls.options({ password: [false, true] });
    let size = 0;
    return calls.run({
      ...more,
      push: () => sim.assert(++size < 3 || !password, 'the stack overflows'),
      pop: () => sim.assert(--size >= 0, 'an empty list has lost an item'),
    });
  });

test('a test reports each failure with its calls, and a kept one outlasts a new method', { tags: 'slow' }, async () => {
  const directory = newProject();
  const messageOf = (scenario: ReturnType<typeof stack>, options: CheckOptions) =>
    checkOf(
      'check',
      scenario,
      options,
      false,
    )({ file: join(directory, 'stack.test.js'), again: (seed) => `again ${seed}` }).then(
      () => 'it passes',
      (error: Error) => error.message,
    );

  const [list = '', ...reports] = (await messageOf(stack(), { seeds: 30 })).split(/^--- Failure \d of 2 ---$/m);
  expect(list).toMatch(/^a stack has 2 distinct failures:\n {2}1\. an empty list has lost an item\n {2}2\. the stack overflows\n/);
  const overflow = reports.find((report) => report.includes('the stack overflows')) ?? '';
  expect(overflow).toMatch(/fails with seed \d+, and \d+ more of 30 seeds/);
  expect(overflow.match(/(?<=ms {2})(?:options|#).*/g)).toEqual([
    'options { password: true }',
    '#1 push()',
    '#2 push(), right after #1',
    '#3 push(), right after #2',
  ]);

  const cases = join(directory, '.kelpie-dst', 'cases');
  const keep = readdirSync(cases).flatMap((name) => (overflow.includes(name) && name.endsWith('.case.json') ? [join(cases, name)] : []));
  const again = await messageOf(stack({ peek: () => 0 }), { seeds: 1, keep });
  expect(again).toMatch(/with the kept case \S+ \(violation\)\n\nthe stack overflows\n/);
  expect(again).toContain('#3 push(), right after #2');
});

test("the generator's waits are no timers in the story", async () => {
  const scenario = simulation('a wait', (sim) => sim.calls().run({ wait: () => new Promise(() => {}) }));
  const directory = newProject();
  const failing = checkOf('check', scenario, { seeds: 1 }, false)({ file: join(directory, 'wait.test.js'), again: () => 'again' });
  await expect(failing).rejects.toThrow(/What led there:\n>.* fails: #1 wait never settles/);
});
