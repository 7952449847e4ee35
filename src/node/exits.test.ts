import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { programs } from '../../runner/fixtures/recorded.js';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { resultOf } from './fixtures/result-of.js';
import { simulation } from './simulation.js';

const PROGRAM = fileURLToPath(new URL('./fixtures/exits.cjs', import.meta.url));

test.each([
  'timer',
  'top level',
  'tick',
  'microtask',
  'rejection',
  'rejection as exception',
  'failing handler of rejections',
  'monitor',
  'beforeExit',
  'exit',
])('process.exit in a handler ends that process only, as in Node: %s', async (where) => {
  expect(spawnSync(process.execPath, [PROGRAM, where]).status).toBe(5);
  expect(await resultOf((sim) => sim.host('one', PROGRAM, { args: [where] }).finished)).toBe(5);
});

test('an error in the handler of uncaught errors crashes that process', async () => {
  const scenario = simulation('fails', async (sim) => void (await sim.host('one', PROGRAM, { args: ['failing handler'] }).finished));
  expect((await checkSeeds(scenario, { seeds: 1 }))?.run.reason).toMatch(/^one crashed: SyntaxError/);
});

test.each([
  ['a.cjs', "try { process.exit(5) } finally { require('node:fs').rmSync('lock', { force: true }) }"],
  ['a.mjs', 'setTimeout(() => process.exit(5), 10); await new Promise(() => {})'],
])('a host finishes with the code of process.exit in %s: %s', async (name, source) => {
  const file = programs({ [name]: source });
  expect(await resultOf((sim) => sim.host('one', file(name)).finished)).toBe(5);
});
