/** Tests what long commands print and write when a signal ends them. */
// @module-tag slow
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { StormReport } from '../../reports/storm-report.js';
import type { CaseFile } from '../cases/case.js';
import { bin } from '../fixtures/built.js';
import { counterProject, LOSING_SEED } from '../fixtures/counter-project.js';

const POLL_MS = 50;

const folder = counterProject().directory;

const read = (...path: string[]): string => (existsSync(join(folder, ...path)) ? readFileSync(join(folder, ...path), 'utf8') : '');

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the command, and ends it as soon as `underWay` returns true. */
async function endedAt(
  args: readonly string[],
  underWay: (stderr: string, stdout: string) => boolean,
  end: (child: ChildProcess) => void,
  env = process.env,
): Promise<Ended> {
  // Shells also start each command in its own process group.
  const child = spawn(process.execPath, [bin, ...args], { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const output = { stdout: '', stderr: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
  const poll = setInterval(() => {
    if (!underWay(output.stderr, output.stdout)) return;
    clearInterval(poll);
    end(child);
  }, POLL_MS);
  const code = await new Promise<number | null>((resolve) => child.on('close', resolve));
  clearInterval(poll);
  return { code, ...output };
}

const inGroup = (signal: NodeJS.Signals) => (child: ChildProcess) => process.kill(-(child.pid as number), signal); // the child has started
/** Ctrl-C sends SIGINT to the whole process group. Supervisors send SIGTERM to one process. */
const WAYS = [
  ['Ctrl-C', inGroup('SIGINT')],
  ['SIGTERM', (child: ChildProcess) => child.kill('SIGTERM')],
] as const;

describe.each(WAYS)('%s', (way, end) => {
  test('ends a storm, which still reports its results and saves its failures', async () => {
    const out = `storm ${way}`;
    const args = ['storm', '--bug', 'no-sync', '--from', LOSING_SEED, '--seeds', '5000', '--json', '--out', out];
    const { code, stdout, stderr } = await endedAt(args, () => read(out, 'results.jsonl') !== '', end);
    expect({ code, stderr }).toEqual({ code: 130, stderr: '' });
    const report = JSON.parse(stdout) as StormReport;
    expect(report.stopped).toBe('interrupted');
    expect(report.failed).toBeGreaterThan(0);
    expect(report.seeds + report.notRun).toBe(5_000);
    // The determinism checks that were cut short are not differences.
    expect(report.determinismChecks.differed).toBe(0);
    expect(JSON.parse(read(out, 'report.json'))).toEqual(report);
    expect(read(out, 'junit.xml')).toContain('<testsuite');
    expect(readdirSync(join(folder, out, 'failures'))).toHaveLength(report.failures.length);
  });

  test('ends a storm, which says how to continue it', { tags: 'full' }, async () => {
    const out = `continued ${way}`;
    const args = ['storm', '--seeds', '5000', '--no-shrink', '--out', out];
    const { code, stdout, stderr } = await endedAt(args, () => read(out, 'results.jsonl') !== '', end);
    expect(code, stderr).toBe(130);
    expect(stdout).toMatch(/^[\d ]+ runs not done: add --resume to the same command to run them$/m);
  });

  test('ends the hunt for known bugs, which does not count the rest as missed', { tags: 'full' }, async () => {
    const { code, stdout } = await endedAt(['bugs', '--storms', '100'], (_, printed) => printed.includes('seeds of each storm'), end);
    expect(code).toBe(130);
    expect(stdout).toMatch(/known bugs found; interrupted, so \d+ not tried/);
  });

  test('ends a search, which shows its progress', { tags: 'full' }, async () => {
    const args = ['explore', '--depth', '100', '--runs', '1000000'];
    const env = { ...process.env, KELPIE_DST_PROGRESS: '1' };
    const { code, stdout } = await endedAt(args, (stderr) => stderr.includes(' runs, '), end, env);
    expect(code).toBe(130);
    expect(stdout).toMatch(/not exhausted, no failure found: the search was interrupted \(\d+ of [\d ]+ known routes were run/);
  });

  test('ends shrinking, which saves the smallest case so far', { tags: 'full' }, async () => {
    const out = `shrunk ${way}.json`;
    const args = ['shrink', LOSING_SEED, '--bug', 'no-sync', '--workers', '1', '--out', out];
    const { code, stdout } = await endedAt(args, (stderr) => stderr.includes(' 1 run  '), end);
    expect(code).toBe(130);
    expect(stdout).toMatch(/Shrunk in \d+ runs?; interrupted, so a smaller case may exist:/);
    expect(stdout).toContain('The case was not tried without each of its parts.');
    const { case: small, expected, log } = JSON.parse(read(out)) as CaseFile;
    expect(small.bug).toBe('no-sync');
    expect(expected.verdict).toBe('violation');
    expect(log?.length).toBeGreaterThan(0);
  });
});

test.each([
  ['before', 'process.kill(process.pid, "SIGINT")'],
  ['after', 'this.once("exit", () => setImmediate(() => process.kill(process.pid, "SIGINT")))'],
])('Ctrl-C ends a starting determinism check, and the storm sees the signal %s that', { tags: 'full' }, (when, interrupt) => {
  const preload = join(folder, `${when}.cjs`);
  writeFileSync(
    preload,
    `const { prototype } = require('node:child_process').ChildProcess;
    const { spawn } = prototype;
    prototype.spawn = function (options) {
      // The compiler is a child process too.
      if (options.file !== process.execPath) return spawn.call(this, options);
      // Only once, since the storm then finishes the check in a new process.
      prototype.spawn = spawn;
      const result = spawn.call(this, options);
      process.kill(this.pid, 'SIGINT');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
      ${interrupt};
      return result;
    };`,
  );
  const args = ['-r', preload, bin, 'storm', '--seeds', '5000', '--json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 130, stderr: '' });
  expect(JSON.parse(stdout)).toMatchObject({ stopped: 'interrupted', failed: 0 });
});

test('a storm that was killed and resumed gives the same report as an uninterrupted one', { tags: 'full' }, async () => {
  const args = ['storm', '--bug', 'no-sync', '--seeds', '200', '--json', '--no-shrink'];
  const never = (): boolean => false;
  const timeless = ({ stdout }: Ended) => ({ ...(JSON.parse(stdout) as StormReport), wallMs: 0, seedsPerSecond: 0 });
  const killed = await endedAt([...args, '--out', 'killed'], () => read('killed', 'results.jsonl') !== '', inGroup('SIGKILL'));
  expect(killed).toEqual({ code: null, stdout: '', stderr: '' });
  expect(read('killed', 'report.json')).toBe('');
  // A failure is stored before its determinism check, and stays as it is if the kill cuts that check off.
  const lines = read('killed', 'results.jsonl').split('\n').slice(0, -1);
  const positionsIn = (field: string): number[] => lines.flatMap((line) => JSON.parse(line)[field] ?? []).map(({ position }) => position);
  expect(positionsIn('results').length).toBeLessThan(200);
  const unchecked = positionsIn('unconfirmed').filter((position) => !positionsIn('results').includes(position)).length;
  const resumed = timeless(await endedAt([...args, '--out', 'killed', '--resume'], never, inGroup('SIGKILL')));
  const whole = timeless(await endedAt([...args, '--workers', '1'], never, inGroup('SIGKILL')));
  expect(resumed).toEqual({ ...whole, determinismChecks: { checked: whole.determinismChecks.checked - unchecked, differed: 0 } });
  expect(whole).toMatchObject({ seeds: 200, notRun: 0, stopped: null });
});

test.each([
  ['waits for a debugger', ['run', '--debug', '--debug-port', '0']],
  ['loads a module with an endless loop', ['storm', '--scenario', './endless.mjs']],
])('Ctrl-C ends a command that %s', { tags: 'full' }, async (_, args) => {
  writeFileSync(join(folder, 'endless.mjs'), "import { writeSync } from 'node:fs'; writeSync(2, 'Waiting'); for (;;);");
  let running: ChildProcess | undefined;
  onTestFinished(() => void running?.kill('SIGKILL'));
  const interrupt = (child: ChildProcess) => (running = child).kill('SIGINT');
  const { code } = await endedAt(args, (stderr) => stderr.includes('Waiting'), interrupt);
  expect(code).toBeNull();
});
