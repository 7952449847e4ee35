/**
 * Tests the watchdog with programs that hang, exhaust memory or throw. It uses the built worker, because a thread cannot load TypeScript.
 */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { draw } from '../cases/draw.js';
import { catalogue } from '../fixtures/hostile-catalogue.js';
import type { RunCaseOptions } from './run-case.js';
import { builtIn } from '../fixtures/built.js';

const built = new URL('../../dist/runner/runs/run-case.js', import.meta.url);
const { drawAndRun, runCase } = (await import(built.href)) as typeof import('./run-case.js');
const catalogueUrl = new URL('../fixtures/hostile-catalogue.js', import.meta.url);

function caseOf(id: string) {
  const scenario = catalogue.scenarios.find((one) => one.id === id);
  if (scenario === undefined) throw new Error(`no scenario ${id}`);
  return draw(1, scenario, { faults: [], chaosMicros: 100_000 });
}
const runOf = (id: string, options: RunCaseOptions = {}) => runCase(caseOf(id), { catalogueUrl, hangTimeoutMs: 1_000, ...options });

describe('a worker that draws its case', () => {
  const askedFor = (id: string) => ({ project: { named: [id], modules: [] }, seed: 3, options: {} });

  test.each(['wal-recovery', ...fullOnly('kelpie-cluster')])(
    'reports it first, and gives the run of %s that any worker gives',
    async (id) => {
      const drawn: unknown[] = [];
      const outcome = await drawAndRun(askedFor(id), {}, (run) => void drawn.push(run));
      if (outcome === undefined) throw new Error('no case was drawn');
      // The run replaces a fault that chooses steps with those that it has placed.
      expect(drawn).toEqual([{ ...outcome.run.case, faults: expect.any(Array) }]);
      expect(Object.values(outcome.run.spec).some(({ steps }) => steps > 0)).toBe(true);
      expect(outcome.run).toEqual((await runCase(outcome.run.case, builtIn)).run);
    },
  );

  test('has no outcome for a scenario that does not exist', async () => {
    expect(await drawAndRun(askedFor('absent'), {}, () => expect.unreachable())).toBeUndefined();
  });

  test('has no outcome for a module that never ends loading', async () => {
    const project = { named: undefined, modules: [{ url: 'data:text/javascript,for(;;);', path: './endless.js' }] };
    expect(await drawAndRun({ project, seed: 3, options: {} }, { hangTimeoutMs: 1_000 }, () => expect.unreachable())).toBeUndefined();
  });
});

describe('a run in a worker', () => {
  test('that ends by itself is returned completely', { tags: 'full' }, async () => {
    const { run, trace, completed, wallMs } = await runOf('well-behaved');
    expect(run).toMatchObject({ verdict: 'pass', scenario: 'well-behaved', seed: 1 });
    expect(run.traceHash).toMatch(/^[0-9a-f]{16}$/);
    expect({ trace, completed }).toEqual({ trace: [], completed: true });
    expect(wallMs).toBeGreaterThan(0);
  });

  test('returns its trace if asked, with the same hash as without', { tags: 'full' }, async () => {
    const [bare, recorded] = [await runOf('well-behaved'), await runOf('well-behaved', { record: true })];
    expect(recorded.run.traceHash).toBe(bare.run.traceHash);
    expect(recorded.trace).toHaveLength(recorded.run.traceEvents);
    expect(recorded.trace.map(({ body }) => body)).toContainEqual({ type: 'behaved', well: true });
  });

  test.each(['endless-loop', 'endless-microtasks'])('is a hang with its position, in an %s', { tags: 'full' }, async (id) => {
    const { run, completed } = await runOf(id);
    expect(completed).toBe(false);
    expect(run.verdict).toBe('hang');
    expect(run.reason).toMatch(/^no progress for 1 s of CPU time in event \d+, on c1, at 0\.\d{6} s of simulated time$/);
    expect(run.simMicros).toBeGreaterThanOrEqual(2_500);
    expect(run.events).toBeGreaterThan(1);
  });

  test('is a crash if it exhausts the memory, and the tool continues', { tags: 'full' }, async () => {
    const { run, completed } = await runOf('memory-hog', { heapMbMax: 64, hangTimeoutMs: 20_000 });
    expect(completed).toBe(false);
    expect(run.verdict).toBe('crash');
    expect(run.reason).toMatch(/^the run used more than 64 MB of memory in event \d+, on c1, at /);
    expect((await runOf('well-behaved')).run.verdict).toBe('pass');
  });

  test('is a crash if the program throws', { tags: 'full' }, async () => {
    const { run, completed } = await runOf('throws');
    expect(completed).toBe(true);
    expect(run.verdict).toBe('crash');
    expect(run.reason).toMatch(/^c1 crashed: TypeError: no such account\n/);
  });

  test('that waits forever does not hang the tool', { tags: 'full' }, async () => {
    const { run, completed } = await runOf('never-settles');
    expect(completed).toBe(true);
    expect(run.verdict).toBe('liveness');
    expect(run.pending).toEqual(['client c1 has not completed its operations']);
  });

  test('ends when the caller aborts it', { tags: 'full' }, async () => {
    const controller = new AbortController();
    const running = runOf('endless-loop', { hangTimeoutMs: 60_000, signal: controller.signal });
    setTimeout(() => controller.abort(new Error('enough')), 300);
    await expect(running).rejects.toThrow('enough');
    await expect(runOf('well-behaved', { signal: controller.signal })).rejects.toThrow('enough');
  });

  test('keeps what the program prints out of stdout', { tags: 'full' }, () => {
    const script = `
      import { runCase } from ${JSON.stringify(built.href)};
      const { run } = await runCase(${JSON.stringify(caseOf('talkative'))}, { catalogueUrl: new URL(${JSON.stringify(catalogueUrl.href)}) });
      process.stdout.write(run.verdict);`;
    const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-run-case-'));
    const file = join(folder, 'talk.mjs');
    writeFileSync(file, script);
    const { stdout, stderr } = spawnSync(process.execPath, [file], { encoding: 'utf8' });
    rmSync(folder, { recursive: true });
    expect({ stdout, stderr }).toEqual({ stdout: 'pass', stderr: 'this is not JSON\n' });
  });

  test('is refused if the catalogue lacks its scenario or bug, or cannot be loaded', { tags: 'full' }, async () => {
    const run = caseOf('well-behaved');
    await expect(runCase({ ...run, scenario: 'gone' }, { catalogueUrl })).rejects.toThrow("there is no scenario 'gone'");
    await expect(runCase({ ...run, bug: 'gone' }, { catalogueUrl })).rejects.toThrow("there is no known bug 'gone'");
    const nowhere = new URL('nowhere.js', import.meta.url);
    await expect(runCase(run, { catalogueUrl: nowhere })).rejects.toThrow(/^the catalogue file:.*nowhere\.js cannot be loaded: /);
  });
});
