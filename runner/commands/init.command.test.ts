// @module-tag slow
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-init-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const kelpie = (...args: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
};

test('writes a simulation that runs, and keeps what is there', () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'pnpm-lock.yaml'), '');
  const { code, stdout } = kelpie('init');
  expect(code).toBe(0);
  expect(stdout).toMatch(/written {2}sim\/counter\.sim\.ts/);
  expect(stdout).toMatch(/npm pack --silent .*\n {2}pnpm add --save-dev \.\/kelpie-dst-[\d.]+\.tgz vitest/);
  expect(readFileSync(join(folder, '.github/workflows/simulation.yml'), 'utf8')).toContain('pnpm install --frozen-lockfile');
  expect(kelpie('storm', '--scenario', './sim/counter.sim.ts', '--seeds', '20')).toMatchObject({ code: 0 });

  writeFileSync(join(folder, 'sim/counter.test.ts'), 'mine');
  expect(kelpie('init').stdout).toMatch(/kept {5}sim\/counter\.test\.ts/);
  expect(readFileSync(join(folder, 'sim/counter.test.ts'), 'utf8')).toBe('mine');
});

test('writes no samples and no step for Vitest if the project has a simulation', () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'shop.sim.js'), '');
  const { stdout } = kelpie('init');
  expect(stdout).toContain('storm --seeds 20');
  expect(stdout + readFileSync(join(folder, '.github/workflows/simulation.yml'), 'utf8')).not.toMatch(/vitest|counter/);
});

test('writes a workload that passes, and checks every node', () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  expect(kelpie('init', '--workload').stdout).toMatch(/written {2}sim\/store\.sim\.ts/);
  const { code, stdout } = kelpie('run', '--scenario', './sim/store.sim.ts', '--seed', '1');
  expect(code).toBe(0);
  expect(stdout).not.toContain('everyNode');
  expect(kelpie('init', '--workload', '--races').code).toBe(2);
});

test('writes a config that also finds later simulations', { tags: 'full' }, () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  expect(kelpie('init').stdout).toContain('written  kelpie-dst.config.ts');
  const later = "import { simulation } from 'kelpie-dst'; export default simulation('later', async (sim) => sim.assert(false, 'no'));";
  writeFileSync(join(folder, 'later.sim.ts'), later);
  const { code, stdout } = kelpie('storm', '--seeds', '1', '--workers', '1');
  expect(stdout).toContain('1 of 2 runs passed');
  expect(code).toBe(1);
});

test('writes the workflow of a package at the root of its repository, and keeps its config', () => {
  const project = join(folder, 'packages', 'my api');
  mkdirSync(project, { recursive: true });
  mkdirSync(join(folder, '.git'));
  writeFileSync(join(folder, 'package-lock.json'), '{}');
  writeFileSync(join(project, 'package.json'), '{}');
  writeFileSync(join(project, 'kelpie-dst.config.mjs'), '');
  expect(kelpie('init', 'packages/my api').stdout).toContain("  cd 'packages/my api'\n");
  const workflow = readFileSync(join(folder, '.github/workflows/simulation-packages-my-api.yml'), 'utf8');
  expect(workflow).toContain('timeout-minutes: 30');
  expect(workflow).toMatch(/run: npm ci\n +#[\s\S]*- run: npx kelpie-dst storm --budget .*\n +working-directory: packages\/my api\n/);
  expect(workflow).toContain('path: packages/my api/found');
  expect(['.github', 'kelpie-dst.config.ts'].filter((name) => existsSync(join(project, name)))).toEqual([]);
});

test('needs a project', () => {
  expect(kelpie('init')).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/there is no 'package.json'; run 'npm init -y' first/) as string,
  });
  writeFileSync(join(folder, 'package.json'), '{');
  expect(kelpie('init')).toMatchObject({ code: 2, stderr: expect.stringMatching(/'package.json' is not JSON/) as string });
});

test.each([
  [{}, true],
  [{ include: ['src'] }, false],
])('with %j in the tsconfig.json of a build, warns that its output moves: %s', (config, warns) => {
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: { outDir: 'dist' }, ...config }));
  expect(kelpie('init').stdout.includes('to "exclude" in tsconfig.json')).toBe(warns);
});

test.each(['jest', 'vitest'])('with %s, says whether the test runner must skip the new test', (runner) => {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ devDependencies: { [runner]: '*' } }));
  expect(kelpie('init').stdout.includes('testPathIgnorePatterns')).toBe(runner === 'jest');
});
