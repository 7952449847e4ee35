/** An unchanged Node program as a host, in the commands and in `simTest`, from a project outside of this one. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

const SIMULATION = `import { simulation } from 'kelpie-dst';

export default simulation('no increment is lost', async (sim) => {
  sim.host('server', './counter-server.ts');
  const clients = ['a', 'b'].map((name) =>
    sim.host(name, async () => {
      const value = Number(await (await fetch('http://server:8080')).text());
      await fetch('http://server:8080', { method: 'PUT', body: String(value + 1) });
    }),
  );
  await Promise.all(clients.map((client) => client.finished));
  const total = await sim.host('reader', async () => (await fetch('http://server:8080')).text()).finished;
  sim.assert(total === '2', \`2 increments were acknowledged, the counter is \${total}\`);
});
`;

const TEST = `import { simTest } from 'kelpie-dst/vitest';
import counter from './counter.sim.ts';

simTest(counter, { seeds: 50 });
`;

const root = join(import.meta.dirname, '..', '..');
let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-node-'));
  mkdirSync(join(folder, 'node_modules'));
  for (const [name, target] of [
    ['kelpie-dst', root],
    ['vitest', join(root, 'node_modules', 'vitest')],
  ] as const) {
    symlinkSync(target, join(folder, 'node_modules', name));
  }
  copyFileSync(join(root, 'src', 'node', 'fixtures', 'counter-server.ts'), join(folder, 'counter-server.ts'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'counter.sim.ts'), SIMULATION);
  writeFileSync(join(folder, 'counter.test.ts'), TEST);
});
afterAll(() => rmSync(folder, { recursive: true }));

const node = (...args: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
};
const kelpie = (...args: readonly string[]) => node(bin, ...args, '--scenario', './counter.sim.ts');
const LOST = '2 increments were acknowledged, the counter is 1';

test('storm finds the lost update, and run repeats it with the same hash in another process', { tags: 'full' }, () => {
  const storm = kelpie('storm', '--seeds', '50');
  expect(storm).toMatchObject({ code: 1, stdout: expect.stringContaining('assert: 2 increments were acknowledged') as string });
  const [, seed = ''] = /--seed (\S+)/.exec(storm.stdout) ?? [];
  const run = kelpie('run', '--seed', seed, '--check-determinism');
  expect(run.code).toBe(1);
  expect(run.stdout).toContain(LOST);
  expect(run.stdout).toContain('the same hash in another process');
  expect(run.stdout).toMatch(/server +handles PUT \/ 1 from a -> 200 +\(counter\.sim\.ts:8\)/);
});

test('simTest finds it too', { tags: 'full' }, () => {
  const { code, stderr } = node(join(root, 'node_modules', 'vitest', 'vitest.mjs'), 'run', '--root', folder);
  expect(code).toBe(1);
  expect(stderr).toContain(LOST);
  expect(stderr).toMatch(/server +handles PUT \/ 1 from a -> 200 +\(counter\.sim\.ts:8\)/);
});

test('popular packages answer each other while servers are killed', { tags: 'full' }, () => {
  const packages = join(root, 'src', 'node', 'fixtures', 'packages.sim.ts');
  const { stdout, stderr } = node(bin, 'storm', '--scenario', packages, '--seeds', '3', '--json');
  expect(stdout, stderr).not.toBe('');
  const report = JSON.parse(stdout) as { readonly faults: readonly { readonly id: string; readonly seedsFired: number }[] };
  expect(report).toMatchObject({ failed: 0, failures: [] });
  const fired = report.faults.filter(({ seedsFired }) => seedsFired > 0).map(({ id }) => id);
  expect(fired).toEqual(expect.arrayContaining(['crash/kill', 'network/loss']));
});

test.each(['run --seed 1', 'storm --seeds 20'])('%s exits with 2 for a program that dies of a refused function', (command) => {
  writeFileSync(join(folder, 'refused.cjs'), "setTimeout(() => require('child_process').execSync('hostname'), 10);");
  const start = "(sim) => sim.host('app', './refused.cjs', { restart: 'always' }).listening()";
  writeFileSync(join(folder, 'refused.sim.ts'), `import { simulation } from 'kelpie-dst'; export default simulation('refused', ${start});`);
  const { code, stderr } = node(bin, ...command.split(' '), '--scenario', './refused.sim.ts');
  expect(code).toBe(2);
  expect(stderr).toMatch(/host app used child_process\.execSync.*refused\.cjs:1/);
});
