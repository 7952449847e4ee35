/**
 * Nothing that a process is served goes on from one run to the next, or comes from outside: each module is used twice with the same seed, and by
 * this test in between.
 */
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import { programs } from './fixtures/served.js';
import { simulation } from './simulation.js';

/** The kinds of programs: a function, and a module with a process of its own. */
const KINDS = { function: (name: string) => programs[name] ?? expect.fail(`no program ${name}`), module: () => './fixtures/served.ts' };

/** `process` is what it is only to a process of its own, and the package `ws` keeps random bytes in its module, which functions share. */
const MODULES_ONLY = new Set(['process', 'ws']);

const tried = Object.keys(programs).flatMap((name) =>
  Object.keys(KINDS)
    .filter((kind) => kind === 'module' || !MODULES_ONLY.has(name))
    .map((kind) => [name, kind as keyof typeof KINDS] as const),
);

test.each(tried)('%s gives a %s the same twice', { tags: 'slow' }, async (name, kind) => {
  const seen: string[] = [];
  const scenario = simulation('twice', async (sim) => {
    const program = KINDS[kind](name);
    // The second host must not notice the first.
    for (const host of ['first', 'second']) {
      const started = typeof program === 'string' ? sim.host(host, program, { args: [name] }) : sim.host(host, program);
      const result = await started.finished;
      seen.push(typeof program === 'string' ? started.logs.join('\n') : JSON.stringify(result));
    }
  });
  await prepareHere(scenario);
  const run = async (seed: number): Promise<readonly string[]> => {
    seen.length = 0;
    const { run: done } = await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    expect([done.verdict, done.reason]).toEqual(['pass', undefined]);
    return [done.traceHash, ...seen];
  };
  const first = await run(1);
  expect(first.every((text) => text.length > 2)).toBe(true);
  await Promise.all([fetch('data:,'), programs['crypto']?.(), programs['timers']?.()]);
  await run(2);
  expect(await run(1)).toEqual(first);
});
