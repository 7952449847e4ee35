/** The commands and Vitest, from a project outside of this one: no host reaches the real network, however an earlier run ended. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { bin, built } from '../fixtures/built.js';

const root = join(import.meta.dirname, '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-closed-'));
/** Hosts that were not guarded could not listen on its port, and would connect to it. */
const real = net.createServer((socket) => void (connections++, socket.destroy()));
let connections = 0;

const simulations = (port: number) => `import { once } from 'node:events';
import net from 'node:net';
import { simulation } from 'kelpie-dst';

async function echo() {
  const server = net.createServer((socket) => socket.end()).listen(${port}, '127.0.0.1');
  await once(server, 'listening');
  await once(net.connect(${port}, '127.0.0.1').resume(), 'close');
  server.close();
}
const ending = (name, end) =>
  simulation(name, async (sim) => {
    await sim.host('one', echo).finished;
    if (process.env.ENDS === name && sim.random.int(3) === 2) await sim.host('two', end).finished;
  });
export const hang = ending('hang', async () => { for (;;); });
export const crash = ending('crash', async () => { throw new Error('crashed'); });
export const memory = ending('memory', async () => { for (const kept = []; ; ) kept.push(new Array(1e6).fill(1.5)); });
export const long = simulation('long', async (sim) => {
  await sim.host('one', async () => { for (let i = 0; i < 1_000; i++) await echo(); }).finished;
});
export const printing = simulation('printing', async (sim) => console.log(process.env.TZ));
`;

beforeAll(async () => {
  await once(real.listen(0, '127.0.0.1'), 'listening');
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules', 'kelpie-dst'));
  symlinkSync(join(root, 'node_modules', 'vitest'), join(folder, 'node_modules', 'vitest'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'ends.sim.js'), simulations((real.address() as net.AddressInfo).port));
});
afterAll(() => {
  real.close();
  rmSync(folder, { recursive: true });
  expect(connections).toBe(0);
});

const node = (args: readonly string[], env = {}) =>
  spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1', ...env } });

test.each([...fullOnly(['hang', 'hang']), ['crash', 'crash'], ...fullOnly(['memory', 'crash'])])(
  'the runs of a worker are guarded after a %s',
  (name, verdict) => {
    const script = `
    import { openProject } from ${JSON.stringify(built('runner/cases/project.js'))};
    import { draw } from ${JSON.stringify(built('runner/cases/draw.js'))};
    import { CasePool } from ${JSON.stringify(built('runner/runs/case-pool.js'))};
    const { catalogue, workers } = await openProject(['./ends.sim.js#${name}']);
    const scenario = catalogue.scenarios.find(({ id }) => id === '${name}');
    const pool = new CasePool({ ...workers, workers: 1, hangTimeoutMs: 1_500, heapMbMax: 256 });
    const verdicts = [];
    for (let seed = 0; verdicts.length < 2 || verdicts.at(-2) === 'pass' || verdicts.at(-1) !== 'pass'; seed++) {
      verdicts.push((await pool.judge(draw(seed, scenario, catalogue))).verdict);
      if (seed === 30) break;
    }
    await pool.end();
    console.log(JSON.stringify(verdicts));`;
    writeFileSync(join(folder, 'pool.js'), script);
    const { stdout, stderr } = node(['pool.js'], { ENDS: name });
    expect(stdout, stderr).toMatch(new RegExp(`"(?:${verdict}|hang)","pass"\\]`));
  },
);

test('a loop that needs no fault is a hang in its event, in a run and in a worker of a pool', { tags: 'full' }, () => {
  // The main thread would take ten seconds to notice it.
  const source = `import { simulation } from 'kelpie-dst';
    const isWorker = !process.getBuiltinModule('node:worker_threads').isMainThread;
    export default simulation('loop', (sim) => sim.host('app', async () => { while (isWorker); }).finished);`;
  writeFileSync(join(folder, 'loop.sim.js'), source);
  const script = `
    import { openProject } from ${JSON.stringify(built('runner/cases/project.js'))};
    import { draw } from ${JSON.stringify(built('runner/cases/draw.js'))};
    import { CasePool } from ${JSON.stringify(built('runner/runs/case-pool.js'))};
    const { catalogue, workers } = await openProject(['./loop.sim.js']);
    const pool = new CasePool({ ...workers, workers: 1, hangTimeoutMs: 1_000 });
    console.log((await pool.judge(draw(1, catalogue.scenarios.find(({ id }) => id === 'loop'), catalogue))).verdict);
    await pool.end();`;
  writeFileSync(join(folder, 'loop.js'), script);
  expect(node(['loop.js']).stdout).toBe('hang\n');
  expect(node([bin, 'run', '--scenario', './loop.sim.js', '--hang-timeout', '1s']).stdout).toMatch(/no progress for 1 s .* on app/);
});

test('the check of a hard history is no hang', () => {
  const source = `import { simulation } from 'kelpie-dst';
    export default simulation('hard', async (sim) => {
      const history = sim.history('counter');
      await Promise.all(Array.from({ length: 30 }, (_, bit) => history.operation('c' + bit, 'add', 2 ** bit, () => sim.sleep(1))));
      await history.operation('ann', 'read', null, async () => -1);
    });`;
  writeFileSync(join(folder, 'hard.sim.js'), source);
  const script = `
    import { openProject } from ${JSON.stringify(built('runner/cases/project.js'))};
    import { draw } from ${JSON.stringify(built('runner/cases/draw.js'))};
    import { runCase } from ${JSON.stringify(built('runner/runs/run-case.js'))};
    const { catalogue, workers } = await openProject(['./hard.sim.js']);
    const drawn = draw(1, catalogue.scenarios.find(({ id }) => id === 'hard'), catalogue);
    console.log((await runCase(drawn, { ...workers, hangTimeoutMs: 1_000 })).run.verdict);`;
  writeFileSync(join(folder, 'hard.js'), script);
  expect(node(['hard.js']).stdout).toBe('unknown\n');
});

test('a simulation that hangs does not fail another one of its file', { tags: 'full' }, () => {
  writeFileSync(
    join(folder, 'neighbours.js'),
    `import { simulation } from 'kelpie-dst';
    export const loops = simulation('loops', async () => { for (;;); });
    export const ends = simulation('ends', (sim) => sim.sleep(1));`,
  );
  const { stdout, status } = node([bin, 'run', '--scenario', './neighbours.js#ends', '--hang-timeout', '1s']);
  expect([status, stdout]).toEqual([0, expect.stringContaining('verdict pass')]);
});

test('no host leaves the simulation when a storm is interrupted', { tags: 'full' }, async () => {
  const args = ['storm', '--scenario', './ends.sim.js#long', '--seeds', '2000', '--workers', '1', '--out', 'interrupted'];
  const storm = spawn(process.execPath, [bin, ...args], { cwd: folder, stdio: 'ignore' });
  await expect.poll(() => existsSync(join(folder, 'interrupted')), { timeout: 120_000 }).toBe(true);
  await new Promise((resolve) => setTimeout(resolve, 2_000));
  storm.kill('SIGINT');
  expect(await once(storm, 'exit')).toEqual([130, null]);
  expect(connections).toBe(0);
});

test('a test is guarded after one that ran out of time', { tags: 'full' }, () => {
  writeFileSync(
    join(folder, 'timeout.test.js'),
    `import { simTest } from 'kelpie-dst/vitest';
     import { crash, long } from './ends.sim.js';
     simTest(long, { seeds: 5, timeout: 1 });
     simTest(crash, { seeds: 3 });`,
  );
  const { stdout, stderr } = node([join(root, 'node_modules', 'vitest', 'vitest.mjs'), 'run', 'timeout.test.js']);
  expect(stderr).toContain('timed out');
  expect(stdout).toMatch(/Tests +1 failed \| 1 passed/);
});

test('the determinism check compares what programs print', { tags: 'full' }, () => {
  const { stdout, status } = node([bin, 'run', '--scenario', './ends.sim.js#printing', '--seed', '0', '--check-determinism']);
  expect(stdout).toMatch(/printed something else\n.*first event that differs/);
  expect(status).toBe(1);
});
