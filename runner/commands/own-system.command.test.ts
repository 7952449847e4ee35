/** Every command takes a user's own simulation, from a project outside of this one. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

const COUNTER = `import { type HostContext, simulation } from 'kelpie-dst';
import { CLIENTS } from './clients.js';

export const lost = simulation('lost update', async (sim) => {
  let count = 0;
  sim.host('server', (host) => host.handle((value) => (value === 'read' ? count : (count = Number(value)))));
  const add = async (host: HostContext) => host.request('server', Number(await host.request('server', 'read')) + 1);
  await Promise.all(CLIENTS.map((name) => sim.host(name, add).finished));
  sim.assert(count === CLIENTS.length, \`the counter is \${count}\`);
});

export const kept = simulation('kept update', async (sim) => {
  let count = 0;
  sim.host('server', (host) => host.handle(() => ++count));
  await Promise.all(CLIENTS.map((name) => sim.host(name, (host) => host.request('server', 'add')).finished));
  sim.assert(count === CLIENTS.length, \`the counter is \${count}\`);
});
`;

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-own-'));
  mkdirSync(join(folder, 'node_modules'));
  mkdirSync(join(folder, 'sim'));
  symlinkSync(join(import.meta.dirname, '..', '..'), join(folder, 'node_modules', 'kelpie-dst'));
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'sim', 'clients.ts'), "export const CLIENTS: readonly string[] = ['ann', 'ben'];\n");
  writeFileSync(join(folder, 'sim', 'counter.sim.ts'), COUNTER);
});
afterAll(() => rmSync(folder, { recursive: true }));

const kelpieIn = (cwd: string, ...args: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], { cwd, encoding: 'utf8' });
  return { code: status, stdout, stderr };
};
const kelpie = (...args: readonly string[]) => kelpieIn(folder, ...args);
const LOST = ['--scenario', './sim/counter.sim.ts#lost-update'];
const KEPT = ['--scenario', './sim/counter.sim.ts#kept-update'];

describe('run', () => {
  test('shows the lines of the code that led to a failure, and how to repeat it', () => {
    const { code, stdout } = kelpie('run', ...LOST, '--seed', '0');
    expect(code).toBe(1);
    expect(stdout).toMatch(/^the counter is 1$/m);
    expect(stdout).toMatch(/server +handles "read" from ann -> 0 +\(sim\/counter\.sim\.ts:7\)/);
    expect(stdout).toMatch(/npx kelpie-dst run --scenario '\.\/sim\/counter\.sim\.ts#lost-update' --seed 0/);
  });

  test('agrees with another process', { tags: 'full' }, () => {
    expect(kelpie('run', ...KEPT, '--seed', '5', '--check-determinism')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('the same hash in another process') as string,
    });
  });

  test.each([
    [['--scenario', './sim/none.ts'], /'\.\/sim\/none\.ts' does not exist/],
    [['--scenario', './sim/clients.ts'], /'\.\/sim\/clients\.ts' exports no simulation and no scenario/],
    [['--scenario', './sim/counter.sim.ts'], /takes one scenario, and there are 2: --scenario '\.\/sim\/counter\.sim\.ts#kept-update/],
    [['--scenario', './sim/counter.sim.ts#found'], /there is no scenario 'found'/],
  ])('refuses %j', { tags: 'full' }, (args, message) => {
    expect(kelpie('run', ...args)).toMatchObject({ code: 2, stdout: '', stderr: expect.stringMatching(message) as string });
  });

  test('names file and line of code that does not compile', { tags: 'full' }, () => {
    writeFileSync(join(folder, 'sim', 'broken.ts'), 'export const a = 1;\nexport const = 2;\n');
    expect(kelpie('run', '--scenario', './sim/broken.ts')).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/does not compile: .*broken\.ts:2:/) as string,
    });
  });
});

test('an entry module is found beside the file that names it, in every command', { tags: 'full' }, () => {
  const server = "import http from 'node:http';\nhttp.createServer((_, response) => response.end('0')).listen(80);\n";
  writeFileSync(join(folder, 'sim', 'server.ts'), server);
  writeFileSync(
    join(folder, 'sim', 'http.sim.ts'),
    `import { simulation } from 'kelpie-dst';
export default simulation('http', async (sim) => {
  sim.host('server', './server.ts');
  const text = await sim.host('client', async () => (await fetch('http://server')).text()).finished;
  sim.assert(text === '0', text);
});
`,
  );
  const http = ['--scenario', './sim/http.sim.ts'];
  expect(kelpie('run', ...http, '--seed', '1', '--check-determinism')).toMatchObject({ code: 0 });
  expect(kelpie('storm', ...http, '--seeds', '40').stdout).toMatch(/40 of 40 runs passed/);
});

describe('storm', () => {
  test('saves failures that replay, shrink and report take', { tags: 'full' }, () => {
    expect(kelpie('storm', ...LOST, '--seeds', '40', '--out', 'found')).toMatchObject({ code: 1 });
    const failures = readdirSync(join(folder, 'found', 'failures'));
    const saved = failures.find((name) => name.endsWith('.json') && !name.endsWith('.min.json')) ?? '';
    const path = join('found', 'failures', saved);

    expect(kelpie('replay', path)).toMatchObject({ code: 1, stdout: expect.stringMatching(/^reproduced: /m) as string });
    expect(kelpieIn(join(folder, 'sim'), 'replay', join('..', path))).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^reproduced: /m) as string,
    });
    expect(kelpie('shrink', path, '--out', 'small.json').stdout).toMatch(/nothing more can be left out/);
    expect(kelpie('replay', 'small.json')).toMatchObject({ code: 1, stdout: expect.stringMatching(/^reproduced: /m) as string });
    expect(kelpie('report', 'found')).toMatchObject({ code: 1, stdout: expect.stringMatching(/the counter is 1/) as string });

    // Somebody else's project: a case file makes no code load that its reader did not name.
    const other = mkdtempSync(join(tmpdir(), 'kelpie-dst-other-'));
    try {
      cpSync(join(folder, 'small.json'), join(other, 'small.json'));
      writeFileSync(join(other, 'package.json'), '{}');
      expect(kelpieIn(other, 'replay', 'small.json')).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(/name the module that has its scenario by --scenario FILE/) as string,
      });
      const named = join(folder, 'sim', 'counter.sim.ts');
      expect(kelpieIn(other, 'replay', 'small.json', '--scenario', named)).toMatchObject({ code: 1 });
    } finally {
      rmSync(other, { recursive: true });
    }
  });

  test('in shards gives the report of one storm', { tags: 'full' }, () => {
    const seeds = ['--seeds', '30', '--no-shrink'];
    for (const shard of ['1', '2']) kelpie('storm', ...LOST, ...seeds, '--shard', `${shard}/2`, '--out', `shard-${shard}`);
    kelpie('storm', ...LOST, ...seeds, '--out', 'one');
    const failuresOf = (...folders: readonly string[]): unknown =>
      (JSON.parse(kelpie('report', ...folders, '--json').stdout) as { readonly failures: unknown }).failures;
    expect(failuresOf('shard-1', 'shard-2')).toEqual(failuresOf('one'));
  });

  test('continues after a kill', { tags: 'full' }, () => {
    kelpie('storm', ...KEPT, '--seeds', '64', '--out', 'killed');
    const results = join(folder, 'killed', 'results.jsonl');
    const lines = readFileSync(results, 'utf8').trim().split('\n');
    writeFileSync(results, `${lines.slice(0, -1).join('\n')}\n`);
    expect(kelpie('storm', ...KEPT, '--seeds', '64', '--out', 'killed', '--resume')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/64 of 64 runs passed/) as string,
    });
  });
});

test('explore tries every schedule', { tags: 'full' }, () => {
  expect(kelpie('explore', ...KEPT).stdout).toMatch(/exhausted: no schedule/);
  expect(kelpie('explore', ...LOST)).toMatchObject({ code: 1, stdout: expect.stringMatching(/the counter is 1/) as string });
});

test('a config file makes scenarios of a project known', { tags: 'full' }, () => {
  writeFileSync(
    join(folder, 'kelpie-dst.config.ts'),
    "import { defineConfig } from 'kelpie-dst';\nexport default defineConfig({ scenarios: ['./sim/counter.sim.ts'] });\n",
  );
  try {
    expect(kelpie('list', 'scenarios').stdout).toMatch(/kept-update[^]*lost-update/);
    expect(kelpie('run', '--scenario', 'kept-update', '--seed', '1')).toMatchObject({ code: 0 });
    expect(kelpie('storm', '--all', '--seeds', '10', '--no-shrink').stdout).toMatch(/kept-update 10/);
  } finally {
    rmSync(join(folder, 'kelpie-dst.config.ts'));
  }
});
