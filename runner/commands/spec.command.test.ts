/** Tests `spec check` and `spec install-tlc` of the built command by exit code, stdout and stderr. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-spec-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function spec(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): { readonly code: number | null; readonly stdout: string; readonly stderr: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, 'spec', ...args], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, ...env },
  });
  return { code: status, stdout, stderr };
}

describe('spec check', () => {
  test('prints a line for each configuration, and a summary', () => {
    const { code, stdout, stderr } = spec(['check', 'KelpieCheckpoint']);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    const lines = stdout.trimEnd().split('\n');
    expect(lines[0]).toMatch(/configuration +engine +verdict +invariant +states +depth +seconds$/);
    expect(stdout).toMatch(/^ ✓ KelpieCheckpoint +embedded holds +82 +11 +\d+\.\d\d$/m);
    expect(stdout).toMatch(/^ ✓ KelpieCheckpoint_SequenceFirst +embedded violated SequenceGapFree +\d+ +4 /m);
    expect(stdout).toMatch(/^ ✓ KelpieCheckpoint_Liveness +embedded holds /m);
    expect(lines.at(-1)).toBe(`${lines.length - 2} checks, all with the expected verdict`);
  });

  test('--json prints one document with every figure', { tags: 'full' }, () => {
    const { code, stdout } = spec(['check', 'ActorState', '--json']);
    const { results } = JSON.parse(stdout) as { readonly results: readonly Readonly<Record<string, unknown>>[] };
    expect(code).toBe(0);
    expect(results[0]).toMatchObject({
      module: 'KelpieActorState',
      config: 'KelpieActorState.cfg',
      engine: 'embedded',
      expected: 'holds',
      verdict: 'holds',
      ok: true,
      invariant: null,
      distinctStates: 3517,
      depth: 12,
      seconds: expect.any(Number) as number,
    });
    expect(results.find(({ config }) => config === 'KelpieActorState_WriteThrough.cfg')).toMatchObject({
      expected: 'violated',
      verdict: 'violated',
      invariant: 'NoPartialState',
    });
  });

  test('a configuration that exceeds the time limit fails, with exit code 1', { tags: 'full' }, () => {
    const { code, stdout } = spec(['check', 'cluster-membership', '--timeout', '1ms']);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^ ✗ KelpieClusterMembership +embedded error .*did not finish within 0\.001 s; allow more time/m);
    expect(stdout).toMatch(/^\d+ of \d+ checks without the expected verdict$/m);
  });

  test('a file that is not a jar is rejected before the first check', { tags: 'full' }, () => {
    writeFileSync(join(folder, 'junk.jar'), 'junk');
    const { code, stderr } = spec(['check', '--engine', 'tlc'], { TLA2TOOLS_JAR: join(folder, 'junk.jar') });
    expect(code).toBe(2);
    expect(stderr).toMatch(/junk\.jar is not tla2tools\.jar, because it does not contain tlc2\/TLC\.class/);
  });

  test('a missing Java is reported', { tags: 'full' }, () => {
    writeFileSync(join(folder, 'like.jar'), 'PK\u0003\u0004 tlc2/TLC.class');
    const { code, stderr } = spec(['check', 'wal', '--engine', 'tlc', '--tlc-jar', 'like.jar'], { JAVA_HOME: join(folder, 'none') });
    expect(code).toBe(2);
    expect(stderr).toMatch(/TLC needs Java, and '.*none\/bin\/java' cannot be started \(ENOENT\); install a Java runtime/);
  });

  test('Ctrl-C ends it', { tags: 'full' }, async () => {
    const child = spawn(process.execPath, [bin, 'spec', 'check'], { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] });
    await once(child.stdout, 'data');
    child.kill('SIGINT');
    const [code] = (await once(child, 'exit')) as [number | null];
    expect(code).toBe(130);
  });
});

describe('spec install-tlc', () => {
  test('rejects another version, and names the expected one', { tags: 'full' }, () => {
    writeFileSync(join(folder, 'other.jar'), 'another version');
    const { code, stdout, stderr } = spec(['install-tlc', '--from', 'other.jar'], { XDG_CACHE_HOME: join(folder, 'cache') });
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(
      /^kelpie-dst: other\.jar is not release 1\.7\.4 of tla2tools\.jar: expected 2274532 bytes with SHA-256 936a2620/,
    );
  });
});
