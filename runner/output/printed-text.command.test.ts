/** Nothing that a program, a file or an error says can change the terminal, begin a line of its own, or give commands to a CI system. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { bin } from '../fixtures/built.js';

/** Clears the screen, begins a line that GitHub Actions would take for a command, and turns the direction of writing. */
const HOSTILE = 'x \u001b[2J\u009b2J\n::error::planted \u202e ##[error]y';
const SIMULATION = `
import { simulation } from 'kelpie-dst';
const hostile = ${JSON.stringify(HOSTILE)};
console.log(hostile);
export default simulation('hostile', async (sim) => {
  sim.host('server', (host) => {
    console.log(hostile);
    host.handle(() => hostile);
  });
  const ask = async (host) => {
    await host.request('server', hostile);
    throw new Error(hostile);
  };
  await sim.host('ann', ask).finished;
});
`;

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-printed-'));
  writeFileSync(join(folder, 'hostile.sim.mjs'), SIMULATION);
  const operation = { type: 'invoke', process: `c1${HOSTILE}`, f: 'write', value: 1 };
  const read = { type: 'invoke', process: 2, f: 'read', value: null };
  const history = [operation, { ...operation, type: 'ok' }, read, { ...read, type: 'ok', value: 7 }];
  writeFileSync(join(folder, 'history.json'), JSON.stringify(history));
  writeFileSync(join(folder, 'broken.json'), `{"a": ${HOSTILE}`);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs the command as a step of GitHub Actions. */
function kelpie(...args: readonly string[]): { readonly code: number | null; readonly stdout: string; readonly stderr: string } {
  const environment = { ...process.env, GITHUB_ACTIONS: 'true', FORCE_COLOR: '1' };
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], { cwd: folder, encoding: 'utf8', env: environment });
  return { code: status, stdout, stderr };
}

const COMMAND = /^\s*::(?!error title=|notice title=)[a-z][^:]*::|##\[/m;
const CONTROL = /[\p{Cc}\p{Bidi_Control}\u2028]/u;

function expectHarmless(text: string): void {
  expect(text).toContain('x ');
  expect(text).not.toMatch(COMMAND);
  expect(text.replaceAll('\n', '')).not.toMatch(CONTROL);
}

test.each([
  ['run', '--scenario', './hostile.sim.mjs', '--seed', '1'],
  ...fullOnly(
    ['run', '--scenario', './hostile.sim.mjs', '--seed', '1', '--json'],
    ['replay', '1', '--scenario', './hostile.sim.mjs'],
    ['check-history', 'history.json', '--model', 'register'],
    ['replay', 'broken.json'],
    ['check-history', 'broken.json', '--model', 'register'],
    ['run', '--bug', HOSTILE],
  ),
])('command %#: %s', (...args) => {
  const { code, stdout, stderr } = kelpie(...args);
  expect(code).toBeGreaterThan(0);
  expectHarmless(`${stdout}${stderr}`);
  if (args.includes('--json')) expect(JSON.stringify(JSON.parse(stdout))).toContain(JSON.stringify(HOSTILE).slice(1, -1));
});

test('a storm with its annotations, reports and saved failures', { tags: 'full' }, () => {
  const { code, stdout, stderr } = kelpie('storm', '--scenario', './hostile.sim.mjs', '--seeds', '2', '--out', 'found', '--no-shrink');
  expect(code).toBe(1);
  expect(stdout).toMatch(/^::error title=hostile/m);
  expectHarmless(`${stdout}${stderr}`);
  const failures = readdirSync(join(folder, 'found', 'failures')).filter((name) => name.endsWith('.txt'));
  expect(failures.length).toBe(1);
  expectHarmless(readFileSync(join(folder, 'found', 'failures', failures[0] ?? ''), 'utf8'));
  expect(readFileSync(join(folder, 'found', 'junit.xml'), 'utf8').replaceAll('\n', '')).not.toMatch(CONTROL);
  expect(kelpie('report', 'found').stdout.replaceAll('\n', '')).not.toMatch(CONTROL);
});

test.each([
  ['prints', 'console.log(hostile)', 0],
  ['throws', 'throw new Error(hostile)', 2],
  ['rejects with', 'Promise.reject(new Error(hostile))', 2],
])('what a module %s after it has loaded', { tags: 'full' }, (_, statement, status) => {
  writeFileSync(
    join(folder, 'late.mjs'),
    `import { simulation } from 'kelpie-dst';
const hostile = ${JSON.stringify(HOSTILE)};
if (process.argv.includes('storm')) process.once('beforeExit', () => setTimeout(() => { ${statement}; }));
export default simulation('late', (sim) => sim.sleep(1));`,
  );
  const { code, stdout, stderr } = kelpie('storm', '--scenario', './late.mjs', '--seeds', '1', '--json');
  expect([code, JSON.parse(stdout)]).toMatchObject([status, { passed: 1 }]);
  expectHarmless(stderr);
});
