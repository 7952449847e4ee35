/** `check` under each test runner, in a user's project. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { bin } from '../fixtures/built.js';

const ROOT = join(import.meta.dirname, '..', '..');
const SERVER =
  "let value = '0'; require('http').createServer((ask, out) => out.end(ask.method === 'PUT' ? (value = ask.url.slice(1)) : value)).listen(80);";
const SIMULATIONS = `import { simulation } from 'kelpie-dst';
const read = async () => Number(await (await fetch('http://server')).text());
const counting = (names) => async (sim) => {
  await sim.host('server', './server.cjs').listening();
  await Promise.all(names.map((name) => sim.host(name, async () => void (await fetch('http://server/' + ((await read()) + 1), { method: 'PUT' }))).finished));
  sim.assert((await sim.host('reader', read).finished) === names.length, 'an increment is lost');
};
export const alone = simulation('alone', counting(['a']));
export const racing = simulation('racing', counting(['a', 'b']));`;
const TESTS = `import { check } from 'kelpie-dst'; import { alone, racing } from './counter.sim.js';
it('alone', () => check(alone, { seeds: 3 }));
it('racing', () => check(racing, { seeds: 20 }));`;

const projectOf = (tests: string) =>
  projectWith({
    'package.json': JSON.stringify({ type: 'module', jest: { transform: {}, testTimeout: 300_000 }, mocha: { timeout: 300_000 } }),
    'server.cjs': SERVER,
    'counter.sim.js': SIMULATIONS,
    'counter.test.js': tests,
    'node_modules/kelpie-dst': { link: ROOT },
    'node_modules/.bin/jest': { link: join(ROOT, 'node_modules', '.bin', 'jest') },
    'node_modules/.bin/mocha': { link: join(ROOT, 'node_modules', '.bin', 'mocha') },
  });

function shell(project: string, command: string) {
  const outer = Object.entries(process.env).filter(([name]) => !/^(VITEST|KELPIE_SEED|DST_SEED|FORCE_COLOR)/.test(name));
  const env = { ...Object.fromEntries(outer), NO_COLOR: '1' };
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command], { cwd: project, env, encoding: 'utf8' });
  return { code: status, output: stdout + stderr };
}
const after = (label: string, output: string): string => new RegExp(`${label}: (.*)$`, 'm').exec(output)?.[1] ?? expect.fail(output);

test.each([
  ['node --test', "import { it } from 'node:test';", /pass 1\n. fail 1/],
  ...fullOnly(['npx mocha', '', /1 passing.*\n +1 failing/], ['NODE_OPTIONS=--experimental-vm-modules npx jest', '', /1 failed, 1 passed/]),
])('%s passes a correct system, and fails a race with a command that repeats it', (runner, head, counts) => {
  const project = projectOf(head + TESTS);
  const { code, output } = shell(project, `${runner} counter.test.js`);
  expect([code, output]).toEqual([1, expect.stringMatching(counts)]);
  const again = after('Run it again', output);
  expect(again).toMatch(new RegExp(`^KELPIE_SEED=\\d+ ${runner} counter.test.js$`));
  expect(shell(project, again)).toEqual({ code: 1, output: expect.stringContaining('an increment is lost') as string });
});

test('a replay names the file that has changed', { tags: 'full' }, () => {
  const project = projectOf(`import { it } from 'node:test';${TESTS}`);
  const replay = after('Replay it', shell(project, 'node --test counter.test.js').output).replace('npx kelpie-dst', `node '${bin}'`);
  expect(shell(project, replay).output).toContain('reproduced');
  writeFileSync(join(project, 'server.cjs'), SERVER.replace('(value = ask.url.slice(1))', '(value = String(Number(value) + 1))'));
  expect(shell(project, replay).output).toContain('Changed since the case was saved: server.cjs\n');
});

test('the replay command works for a simulation outside the project of the test', { tags: 'full' }, () => {
  const project = projectOf('');
  const inner = join(project, 'tests');
  mkdirSync(inner);
  writeFileSync(join(inner, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(inner, 'counter.test.js'), `import { it } from 'node:test';${TESTS.replace('./counter', '../counter')}`);
  const replay = after('Replay it', shell(inner, 'node --test counter.test.js').output).replace('npx kelpie-dst', `node '${bin}'`);
  expect(shell(inner, replay).output).toContain('reproduced');
});

test('a variant from a factory is not replaced by the exported simulation of its name', { tags: 'full' }, () => {
  const project = projectOf(
    "import { check } from 'kelpie-dst'; import { make } from './counter.sim.js'; it('two', () => check(make(['a', 'b'])));",
  );
  writeFileSync(join(project, 'counter.sim.js'), `${SIMULATIONS} export const make = (names) => simulation('alone', counting(names));`);
  expect(shell(project, 'NODE_OPTIONS=--experimental-vm-modules npx jest').output).toContain('export each variant with its own name');
  const { output } = shell(project, 'npx mocha counter.test.js');
  expect(output).toContain('an increment is lost');
  expect(output).not.toContain('Replay it');
});
