/** Tests `spec coverage`, `spec trace` and `spec replay` of the built command by exit code, stdout and stderr. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { TraceEvent } from '../../src/core/trace.js';
import { bin } from '../fixtures/built.js';

let folder: string;

function run(args: readonly string[]): { readonly code: number | null; readonly stdout: string; readonly stderr: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  });
  return { code: status, stdout, stderr };
}

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-both-ways-'));
  const { code, stderr } = run(['run', '--seed', '42', '--sim-time', '5s', '--trace', 'run.jsonl']);
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
});
afterAll(() => rmSync(folder, { recursive: true }));

interface CoverageDocument {
  readonly runs: number;
  readonly failed: number;
  readonly specs: readonly {
    readonly module: string;
    readonly statesVisited: number;
    readonly statesReachable: number;
    readonly transitionsVisited: number;
    readonly transitionsReachable: number;
    readonly statesCertain: number;
    readonly unreached: {
      readonly states: readonly object[];
      readonly actions: readonly { readonly action: string; readonly never: number; readonly of: number }[];
      readonly values: readonly { readonly where: string; readonly visited: number; readonly reachable: number }[];
    };
  }[];
}

describe('spec coverage', () => {
  const storm = ['spec', 'coverage', '--scenario', 'wal-recovery', '--seeds', '4', '--workers', '1'];

  test('shows what a storm visits of a spec, where it visits the least, and what it never reaches', () => {
    const { code, stdout, stderr } = run([...storm, 'wal', 'KelpieLease']);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^spec +states +of +transitions +of +certain$/m);
    expect(stdout).toMatch(/^KelpieWAL +[1-9]\d* +3320 +\d+ % +[1-9]\d* +\d+ +\d+ % +\d+$/m);
    expect(stdout).toMatch(/^KelpieLease +0 +\d+ +0 % +0 +\d+ +0 % +0$/m);
    expect(stdout).toMatch(/^KelpieWAL: least visited values, with visited and reachable states\n {2}\S.* +\d+ of \d+$/m);
    expect(stdout).toMatch(/^KelpieWAL: no run reaches\n {2}acked = .*\n {2}acked = .*\n {2}and \d+ more; --json shows all$/m);
    expect(stdout).toMatch(/^KelpieLease: no run takes AcquireCommit/m);
    expect(stdout).not.toMatch(/KelpieRegistry/);
    expect(stdout).toMatch(/^4 runs, 0 failed\. /m);
  });

  test('says so when no run takes a step of the specs', { tags: 'full' }, () => {
    const { code, stderr } = run([...storm, 'lease']);
    expect(code).toBe(0);
    expect(stderr).toContain('no run of wal-recovery took a step of KelpieLease; choose another --scenario');
  });

  test('--json has every state, transition and value that was never visited', { tags: 'full' }, () => {
    const { code, stdout } = run([...storm, 'wal', '--json']);
    expect(code).toBe(0);
    const { runs, failed, specs } = JSON.parse(stdout) as CoverageDocument;
    expect({ runs, failed, modules: specs.map(({ module }) => module) }).toEqual({ runs: 4, failed: 0, modules: ['KelpieWAL'] });
    const [wal] = specs;
    expect(wal?.unreached.states.length).toBe((wal?.statesReachable ?? 0) - (wal?.statesVisited ?? 0));
    const never = (wal?.unreached.actions ?? []).reduce((sum, action) => sum + action.never, 0);
    expect(never).toBe((wal?.transitionsReachable ?? 0) - (wal?.transitionsVisited ?? 0));
    const phases = wal?.unreached.values.filter(({ where }) => where.startsWith('phase = ')) ?? [];
    expect(phases.reduce((sum, phase) => sum + phase.reachable - phase.visited, 0)).toBe(wal?.unreached.states.length);
  });

  test.each([
    ['an unknown spec', ['waal'], /^kelpie-dst: there is no spec 'waal'; did you mean 'wal'\?/],
    ['an unknown scenario', ['--scenario', 'kelpie-clster'], /^kelpie-dst: there is no scenario 'kelpie-clster'; did you mean /],
    ['a word for --seeds', ['--seeds', 'many'], /^kelpie-dst: --seeds 'many' is not valid; give an integer from 1 to /],
    ['no worker', ['--workers', '0'], /^kelpie-dst: --workers '0' is not valid; give an integer from 1 to 256/],
  ])('%s is wrong usage', { tags: 'full' }, (_, args, message) => {
    const { code, stdout, stderr } = run(['spec', 'coverage', ...args]);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
  });
});

describe('spec trace', () => {
  test('accepts a run that passed', { tags: 'full' }, () => {
    const { code, stdout, stderr } = run(['spec', 'trace', 'run.jsonl', '--module', 'ActorLifecycle', '--out', 'modules']);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^ ✓ KelpieActorLifecycleTrace1 +embedded +\d+ +\d+ matched +\d+ +\d+\.\d\d$/m);
    expect(stdout).toMatch(/^\d+ instances checked, all allowed by their specs$/m);
    expect(readdirSync(join(folder, 'modules')).slice(0, 2)).toEqual(['KelpieActorLifecycleTrace1.cfg', 'KelpieActorLifecycleTrace1.tla']);
    expect(readFileSync(join(folder, 'modules', 'KelpieActorLifecycleTrace1.tla'), 'utf8')).toMatch(
      /^-+ MODULE KelpieActorLifecycleTrace1 -+$/m,
    );
  });

  test('rejects a run that lacks an event, and shows the place and what was allowed', { tags: 'full' }, () => {
    const lines = readFileSync(join(folder, 'run.jsonl'), 'utf8').trim().split('\n');
    const lost = lines.findIndex((line) => (JSON.parse(line) as TraceEvent).body.type === 'activate.done');
    writeFileSync(join(folder, 'altered.jsonl'), lines.filter((_, at) => at !== lost).join('\n'));
    const { code, stdout } = run(['spec', 'trace', 'altered.jsonl', '--module', 'actor-lifecycle']);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^ ✗ KelpieActorLifecycleTrace1 +embedded +1 +\d+ rejected /m);
    expect(stdout).toMatch(/^✗ KelpieActorLifecycle, instance '.*': the spec does not allow observation \d+ of \d+: Start$/m);
    expect(stdout).toMatch(/^ {2}seen in event \d+, invoke\.start of n\d at \d+\.\d{6} s$/m);
    expect(stdout).toMatch(/^ {2}in the state .*phase = "Activating"/m);
    expect(stdout).toMatch(/^ {2}allowed: ActivateDone, /m);
    expect(stdout).toMatch(/^1 of \d+ instances rejected$/m);
  });

  test('--json prints one document', { tags: 'full' }, () => {
    const { code, stdout } = run(['spec', 'trace', 'run.jsonl', '--module', 'KelpieLease', '--json']);
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      file: 'run.jsonl',
      rows: [{ module: 'KelpieLeaseTrace1', engine: 'embedded', verdict: 'matched' }],
      rejections: [],
      disagreements: [],
    });
  });

  test('runs a case file again, and checks that run', { tags: 'full' }, () => {
    // One of these seeds fails with this bug.
    const storm = [
      'storm',
      '--scenario',
      'wal-recovery',
      '--bug',
      'wal-premature-complete',
      '--seeds',
      '5',
      '--workers',
      '1',
      '--out',
      'found',
    ];
    expect(run(storm).code).toBe(1);
    const file = readdirSync(join(folder, 'found', 'failures')).find((name) => name.endsWith('.min.json'));
    const { code, stdout, stderr } = run(['spec', 'trace', join('found', 'failures', file ?? ''), '--module', 'wal']);
    expect({ code, stderr }).toEqual({ code: 1, stderr: '' });
    expect(stdout).toMatch(/^the case was run again: verdict violation, as before$/m);
    expect(stdout).toMatch(
      /^✗ KelpieWAL, instance 'n1 pair \d+': the spec does not allow observation \d+ of \d+: k\d is durable and takes effect now$/m,
    );
    expect(run(['spec', 'trace', join('found', 'failures', file ?? ''), '--module', 'lease'])).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/has nothing to check: its run ends with the verdict violation and takes no step of Lease; .* replay /),
    });
    expect(JSON.parse(run(['spec', 'trace', join('found', 'failures', file ?? ''), '--module', 'wal', '--json']).stdout)).toMatchObject({
      rerun: { verdict: 'violation', before: { verdict: 'violation' } },
    });
  });

  test.each([
    [
      'a document that is neither a trace nor a case',
      ['document.json'],
      /^kelpie-dst: 'document\.json' is not a case file: its format is missing, not "kelpie-dst-case"; 'kelpie-dst storm --out DIR' writes case files/,
    ],
    ['a case file that is broken', ['broken.json'], /^kelpie-dst: 'broken\.json' has version 7, and this kelpie-dst reads version 1/],
    [
      'a missing file',
      ['none.jsonl'],
      /^kelpie-dst: the trace 'none\.jsonl' cannot be read: ENOENT.*; write one with 'kelpie-dst run --trace FILE'/,
    ],
    [
      'an unknown spec',
      ['run.jsonl', '--module', 'Leese'],
      /^kelpie-dst: --module 'Leese' is not a spec that runs can be checked against; did you mean 'lease'/,
    ],
    [
      'an unknown instance',
      ['run.jsonl', '--module', 'Lease', '--instance', 'nobody'],
      /^kelpie-dst: --instance 'nobody' is not among the instances of Lease in 'run\.jsonl'/,
    ],
    [
      'the run of another program',
      ['other.jsonl'],
      /^kelpie-dst: none of the 1 events in 'other\.jsonl' belongs to .*; is it the run of another program\?/,
    ],
    [
      'an unknown engine',
      ['run.jsonl', '--engine', 'apalache'],
      /^kelpie-dst: --engine 'apalache' is not valid; choose one of embedded, tlc, both/,
    ],
    ['a missing jar', ['run.jsonl', '--engine', 'tlc', '--tlc-jar', 'none.jar'], /^kelpie-dst: TLC is not installed at none\.jar/],
  ])('%s is wrong usage', { tags: 'full' }, (_, args, message) => {
    writeFileSync(join(folder, 'document.json'), '{\n  "a": 1\n}\n');
    writeFileSync(join(folder, 'broken.json'), '{"format":"kelpie-dst-case","version":7}');
    writeFileSync(join(folder, 'other.jsonl'), '{"index":0,"at":0,"node":"n1","life":1,"cause":-1,"body":{"type":"weather.rain"}}\n');
    const { code, stdout, stderr } = run(['spec', 'trace', ...args]);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
  });
});

test('spec trace refuses a run that keeps half of a commit', { tags: 'full' }, () => {
  run(['run', '--scenario', 'actor-lifecycle', '--seed', '3', '--bug', 'state-only-commit', '--trace', 'state-only.jsonl']);
  const { code, stdout } = run(['spec', 'trace', 'state-only.jsonl', '--module', 'actor-state']);
  expect(code).toBe(1);
  expect(stdout).toMatch(/^ ✗ KelpieActorStateTrace1 /m);
  expect(stdout).toContain('a stored key is not that of the last commit');
  expect(stdout).toMatch(/^✗ the run violates KelpieActorState!TransactionAtomicity in event \d+$/m);
});

describe('spec replay', () => {
  test('shows each step with its events, the violation, and where the correct runtime departs', { tags: 'full' }, () => {
    const { code, stdout, stderr } = run(['spec', 'replay', 'single-activation', 'RacyClaim']);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(
      /^KelpieSingleActivation_RacyClaim violates SingleActivation after 8 steps\. The runtime with the bug racy-claim takes them:$/m,
    );
    expect(stdout).toMatch(/^ {3}3 ClaimCommit\("n1", 1, 0\) {2}the claim of n1 is released$/m);
    expect(stdout).toMatch(/^ +n1 claim\.commit token=1$/m);
    expect(stdout).toMatch(/^ {2}the same violation: the run violates SingleActivation/m);
    expect(stdout).toMatch(
      /^the correct runtime departs from the counterexample at ClaimCommit\("n2", 1, 0\): the database rejects the commit \(1020\)$/m,
    );
  });

  test('--json prints one document', { tags: 'full' }, () => {
    const { code, stdout } = run(['spec', 'replay', 'KelpieActorState', 'KelpieActorState_WriteThrough', '--json']);
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      module: 'KelpieActorState',
      config: 'KelpieActorState_WriteThrough',
      invariant: 'NoPartialState',
      bug: 'kv-write-through',
      counterexample: ['Claim', 'Activate', 'Activated', 'InvokeStart', 'PutKv'].map((name) => expect.stringContaining(name)),
      ok: true,
      buggy: {
        departure: null,
        steps: ['Claim', 'Activate', 'Activated', 'InvokeStart', 'PutKv'].map((name) => ({ action: expect.stringContaining(name) })),
      },
      correct: { violations: [], divergences: [] },
    });
  });

  test.each([
    [
      'an unknown module',
      ['Waal', 'NoReplay'],
      /^kelpie-dst: there is no spec 'Waal'; did you mean 'wal'\?\nThese specs can be replayed: ActorLifecycle, ActorState, /,
    ],
    [
      'a bug that the runtime cannot have',
      ['Lease', 'SameToken'],
      /^kelpie-dst: KelpieLease_SameToken cannot be replayed, because the runtime/,
    ],
    [
      'a bug of another module',
      ['wal', 'RacyClaim'],
      /^kelpie-dst: KelpieWAL has no bug 'RacyClaim'\nThese bugs can be replayed: AckBeforeSync, /,
    ],
    ['no bug', ['wal'], /^kelpie-dst: no bug of KelpieWAL is named\nThese bugs can be replayed: AckBeforeSync, /],
  ])('%s is wrong usage', { tags: 'full' }, (_, args, message) => {
    const { code, stdout, stderr } = run(['spec', 'replay', ...args]);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
  });
});
