/** The command on machines that lack things: no home, no cache, read-only folders, little memory, a disk that fills up. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { counterProject } from '../fixtures/counter-project.js';

let folder: string;
let environment: NodeJS.ProcessEnv;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-bare-'));
  writeFileSync(join(folder, 'file'), '');
  // No folder can be made below a file, not even by root.
  environment = { ...process.env, HOME: join(folder, 'file'), XDG_CACHE_HOME: join(folder, 'file') };
});
afterAll(() => rmSync(folder, { recursive: true }));

const run = (
  command: string,
  args: readonly string[],
): { readonly code: number | null; readonly stdout: string; readonly stderr: string } => {
  const { status, stdout, stderr } = spawnSync(command, args, {
    cwd: folder,
    encoding: 'utf8',
    env: environment,
    // A shell whose input is a socket, as pipes of Node are, takes itself for a remote one and reads files in the home.
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  return { code: status, stdout, stderr };
};

describe('without a home and a cache', () => {
  test('the first run checks its specs, and explores none of them', () => {
    const { code, stdout, stderr } = run(process.execPath, [bin, 'run', '--seed', '42', '--json']);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    const { spec } = JSON.parse(stdout) as { readonly spec: Readonly<Record<string, { readonly steps: number }>> };
    expect(Object.values(spec).filter(({ steps }) => steps > 0).length).toBeGreaterThan(5);
  });

  test('a storm finishes with a heap of 512 MB', { tags: 'full' }, () => {
    const args = ['--max-old-space-size=512', bin, 'storm', '--scenario', 'wal-recovery', '--seeds', '4', '--workers', '1', '--json'];
    const { code, stdout, stderr } = run(process.execPath, args);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(JSON.parse(stdout)).toMatchObject({ passed: 4, notRun: 0 });
  });
});

/** Mounts file systems of its own, which only root may do. */
const canMount = process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]).status === 0;

/** Runs a script in the folder `disk`, which is a file system of 128 kB. `$kelpie` is the command. */
function onSmallDisk(script: string): ReturnType<typeof run> {
  mkdirSync(join(folder, 'disk'), { recursive: true });
  const whole = `set -u; mount -t tmpfs -o size=128k tmpfs disk; cd disk; kelpie="${process.execPath} ${bin}"; ${script}`;
  return run('unshare', ['--mount', 'bash', '-c', whole]);
}

const COUNTER = `--scenario ${counterProject().directory}/kelpie-dst.config.ts`;
const STORM = `$kelpie storm ${COUNTER} --seeds 600 --workers 1 --no-shrink --out found`;

describe.skipIf(!canMount)('on a small disk', () => {
  test('a storm ends when the disk is full, and goes on with --resume when there is space', { tags: 'full' }, () => {
    const { stdout, stderr } = onSmallDisk(
      `${STORM} >/dev/null; echo "exit $?"; mount -o remount,size=4m "$PWD"; ${STORM} --resume | grep passed; echo "exit $?"`,
    );
    expect(stderr).toMatch(/^kelpie-dst: the storm ends, because its results cannot be written to 'found\/results.jsonl': ENOSPC/m);
    expect(stderr).toContain('Free some space, and add --resume to the same command');
    expect(stdout).toMatch(/^exit 2\n600 of 600 runs passed, none failed\nexit 0\n$/);
  });

  test('results replace a file whole or not at all', { tags: 'full' }, () => {
    const { stdout, stderr } = onSmallDisk(
      [
        // Room for the storm's files and a copy of its report.
        'mount -o remount,size=768k "$PWD"',
        // Unlike that of the counter, its report is larger than a page.
        '$kelpie storm --scenario wal-recovery --seeds 2 --workers 1 --out found >/dev/null',
        'cp found/report.json before; echo old >trace',
        // One page stays free.
        'head -c 1m /dev/zero >fill 2>/dev/null; truncate -s -4096 fill',
        '$kelpie report found | grep -c passed; echo "exit ${PIPESTATUS[0]}"; cmp before found/report.json && echo same',
        `$kelpie run ${COUNTER} --seed 3 --trace trace | grep -c "verdict pass"; echo "exit \${PIPESTATUS[0]}"; cat trace; ls`,
      ].join('; '),
    );
    expect(stdout).toBe('1\nexit 2\nsame\n1\nexit 2\nold\nbefore\nfill\nfound\ntrace\n');
    expect(stderr).toMatch(
      /^kelpie-dst: the reports cannot be written to 'found': ENOSPC.*; free some space, or name a file on another disk$/m,
    );
    expect(stderr).toMatch(/^kelpie-dst: the trace cannot be written to 'trace': ENOSPC/m);
  });

  test('a storm needs no file that it can write', { tags: 'full' }, () => {
    const script = [
      // All file systems but those of the system, as in a container with a read-only root.
      'for at in $(cut -d " " -f 5 /proc/self/mountinfo | sort -u); do',
      '  case $at in /proc*|/sys*|/dev*) ;; *) mount -o remount,bind,ro "$at" 2>/dev/null;; esac',
      'done',
      'touch file 2>/dev/null && echo writable',
      '$kelpie storm --scenario wal-recovery --seeds 2 --workers 1 | grep passed',
    ];
    const { stdout, stderr } = onSmallDisk(script.join('\n'));
    expect({ stdout, stderr }).toEqual({ stdout: '2 of 2 runs passed, none failed\n', stderr: '' });
  });

  test('a folder that became read-only is named', { tags: 'full' }, () => {
    const { stdout, stderr } = onSmallDisk(
      [
        `$kelpie storm ${COUNTER} --seeds 2 --workers 1 --out found >/dev/null`,
        'mount -o remount,ro "$PWD"',
        `$kelpie storm ${COUNTER} --seeds 2 --workers 1 --out found --resume; echo "exit $?"`,
      ].join('; '),
    );
    expect(stdout).toBe('exit 2\n');
    expect(stderr).toMatch(
      /^kelpie-dst: the results cannot be written to 'found\/results.jsonl': EROFS.*; name a file in a writable directory$/m,
    );
    expect(stderr).not.toMatch(/^ {4}at /m);
  });
});

test('own simulations run from a project that cannot be written', { tags: 'full' }, () => {
  const project = join(folder, 'project');
  mkdirSync(join(project, 'node_modules'), { recursive: true });
  // Where the compiled simulation would go.
  writeFileSync(join(project, 'node_modules', '.cache'), '');
  mkdirSync(join(project, 'node_modules', 'two'));
  writeFileSync(join(project, 'node_modules', 'two', 'package.json'), '{ "type": "module", "exports": "./two.js" }');
  writeFileSync(join(project, 'node_modules', 'two', 'two.js'), 'export const two = 2;');
  const simulation = `import { two } from 'two';
    import { simulation } from 'kelpie-dst';
    export default simulation('two', async (sim) => sim.assert(two === 2, 'two is not 2'));`;
  writeFileSync(join(project, 'two.sim.mjs'), simulation);
  const { code, stdout, stderr } = run(process.execPath, [bin, 'run', '--scenario', 'project/two.sim.mjs', '--json']);
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  expect(JSON.parse(stdout)).toMatchObject({ verdict: 'pass' });
  expect(existsSync(join(project, 'node_modules', '.cache', 'kelpie-dst'))).toBe(false);
  expect(readFileSync(join(project, 'node_modules', '.cache'), 'utf8')).toBe('');
});
