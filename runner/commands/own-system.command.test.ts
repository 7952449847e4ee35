/** Every command takes a user's own simulation, from a project outside of this one. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { LOST_UPDATE_FILES } from '../fixtures/lost-update.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({ ...LOST_UPDATE_FILES, 'package.json': '{}' });
const folder = project.directory;
afterAll(() => project.remove());

const kelpieIn = (cwd: string, ...args: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], { cwd, encoding: 'utf8' });
  return { code: status, stdout, stderr };
};
const kelpie = (...args: readonly string[]) => kelpieIn(folder, ...args);
const LOST = ['--scenario', './sim/counter.sim.ts#lost-update'];
const KEPT = ['--scenario', './sim/counter.sim.ts#kept-update'];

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
