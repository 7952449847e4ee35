/** Tests the built command by its exit code, stdout and stderr. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { counterProject, LOSING_SEED } from '../fixtures/counter-project.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-cli-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

interface Result {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

function kelpie(...args: readonly string[]): Result {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

const counter = counterProject();
const onCounter = (...args: readonly string[]): Result => counter.run(`kelpie-dst ${args.join(' ')}`);

/** A short run that passes. */
const QUICK = ['run', '--profile', 'none', '--sim-time', '1s'];

/** The counter with a client that never returns, so that a signal cannot come too late. */
const SPINS = `import config from './kelpie-dst.config.js';
  export default { ...config.scenarios[0], id: 'spins', client: () => { for (;;); } };`;

interface Document {
  readonly seed: number | string;
  readonly verdict: string;
  readonly traceHash: string;
  readonly traceEvents: number;
  readonly reproduce: string;
  readonly violations: readonly { readonly invariant: string }[];
}
const documentOf = ({ stdout }: Result): Document => JSON.parse(stdout) as Document;

describe('help', () => {
  test('of the command lists the subcommands and the exit codes', () => {
    const { code, stdout, stderr } = kelpie('--help');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toContain('kelpie-dst run');
    expect(stdout).toMatch(/^Set up +init /m);
    expect(stdout).toContain('Exit codes: 0 passed; 1 a check failed');
  });

  test.each(['run', 'list'])('of %s has an example', (command) => {
    const { code, stdout } = kelpie(command, '--help');
    expect(code).toBe(0);
    expect(stdout).toContain('Examples:');
    expect(stdout).toContain(`kelpie-dst ${command} `);
  });

  test('has no types', () => {
    expect(kelpie('run', '--help-all').stdout).not.toMatch(/\[string\]/);
  });

  test('is the same in every language', () => {
    const { stdout } = spawnSync(process.execPath, [bin, '--help'], { encoding: 'utf8', env: { ...process.env, LC_ALL: 'de_DE.UTF-8' } });
    expect(stdout).toBe(kelpie('--help').stdout);
  });

  test('--version prints the version of the package', () => {
    const manifest = JSON.parse(readFileSync(join(import.meta.dirname, '..', '..', 'package.json'), 'utf8')) as {
      readonly version: string;
    };
    expect(kelpie('--version')).toEqual({ code: 0, stdout: `${manifest.version}\n`, stderr: '' });
  });
});

describe('bad input gives exit code 2 and a message on stderr that names the input and the remedy:', () => {
  // bad-input.test.ts has the table.
  test('a misspelled flag', () => {
    expect(kelpie('run', '--sead', '42')).toEqual({
      code: 2,
      stdout: '',
      stderr: expect.stringMatching(/^kelpie-dst: .*sead.*\nSee .*\n$/),
    });
  });

  test('a trace that cannot be written leaves no file', { tags: 'full' }, () => {
    mkdirSync(join(folder, 'is-a-folder'));
    const before = readdirSync(folder);
    expect(kelpie('run', '--trace', 'is-a-folder').code).toBe(2);
    expect(readdirSync(folder)).toEqual(before);
  });
});

describe('run', () => {
  test('draws a seed when none is given, and its command repeats exactly this run', { tags: 'full' }, () => {
    const first = documentOf(onCounter(...QUICK, '--json'));
    expect(first.reproduce).toBe(`npx kelpie-dst run --seed ${first.seed} --profile none --sim-time 1s`);
    const again = documentOf(onCounter(...first.reproduce.split(' ').slice(2), '--json'));
    expect({ ...again, wallMs: 0 }).toEqual({ ...first, wallMs: 0 });
  });

  test('accepts a git commit as seed', { tags: 'full' }, () => {
    const commit = '4b825dc642cb6eb9a060e54bf8d69288fbee4904';
    expect(documentOf(onCounter(...QUICK, '--json', '--seed', commit))).toMatchObject({ seed: commit, verdict: 'pass' });
  });

  test('--json prints only one document, with every documented field', { tags: 'full' }, () => {
    const result = onCounter('run', '--seed', '42', '--sim-time', '2s', '--json');
    expect(result.stderr).toBe('');
    expect(documentOf(result)).toMatchObject({
      seed: 42,
      scenario: 'counter',
      verdict: 'pass',
      simMicros: expect.any(Number) as number,
      wallMs: expect.any(Number) as number,
      events: expect.any(Number) as number,
      traceHash: expect.stringMatching(/^[0-9a-f]{16}$/) as string,
      violations: [],
      faults: expect.any(Array) as unknown[],
      sometimes: expect.any(Object) as object,
      spec: expect.any(Object) as object,
      reproduce: 'npx kelpie-dst run --seed 42 --sim-time 2s',
    });
  });

  test('--json names the violated invariant, and has the hash that the text shows', { tags: 'full' }, () => {
    const failing = ['run', '--seed', LOSING_SEED, '--bug', 'no-sync'];
    const json = onCounter(...failing, '--json');
    expect(json.code).toBe(1);
    expect(documentOf(json)).toMatchObject({ verdict: 'violation', violations: [{ invariant: 'count-survives' }] });
    expect(onCounter(...failing, '--verbose').stdout).toContain(documentOf(json).traceHash);
  });

  test('draws only the requested faults, and the requested schedule', { tags: 'full' }, () => {
    const args = ['run', '--seed', '7', '--fault', 'network/loss', '--fault', 'network/delay', '--strategy', 'pct', '--sim-time', '2s'];
    const document = JSON.parse(onCounter(...args, '--json').stdout) as {
      readonly faults: readonly { readonly id: string }[];
      readonly case: { readonly strategy: { readonly kind: string } };
      readonly reproduce: string;
    };
    expect(document.faults.map(({ id }) => id)).toEqual(['network/delay', 'network/loss']);
    expect(document.case.strategy.kind).toBe('pct');
    expect(document.reproduce).toBe(`npx kelpie-dst ${args.join(' ')}`);
  });

  test('--trace writes each event as one line of canonical JSON, and does not change the run', { tags: 'full' }, () => {
    const traced = documentOf(onCounter(...QUICK, '--seed', '3', '--json', '--trace', 'trace.jsonl'));
    const lines = counter.read('trace.jsonl').split('\n');
    expect(lines.pop()).toBe('');
    expect(lines).toHaveLength(traced.traceEvents);
    for (const [index, line] of lines.entries()) expect(JSON.parse(line)).toMatchObject({ index });
    expect(traced.traceHash).toBe(documentOf(onCounter(...QUICK, '--seed', '3', '--json')).traceHash);
  });

  test('--trace replaces an existing file', { tags: 'full' }, () => {
    counter.write({ 'old.jsonl': 'old' });
    expect(onCounter(...QUICK, '--seed', '3', '--trace', 'old.jsonl').code).toBe(0);
    expect(counter.read('old.jsonl')).toMatch(/^\{"at":0,/);
  });

  test('Ctrl-C ends it with exit code 130', { tags: 'full' }, async () => {
    counter.write({ 'spins.ts': SPINS });
    const child = spawn(process.execPath, [bin, 'run', '--scenario', './spins.ts'], {
      cwd: counter.directory,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let stderr = '';
    child.stderr.on('data', (data: Buffer) => {
      stderr += data.toString();
    });
    // The seed is printed before the run begins.
    child.stdout.once('data', () => child.kill('SIGINT'));
    const code = await new Promise((resolve) => child.on('close', resolve));
    expect({ code, stderr }).toEqual({ code: 130, stderr: 'kelpie-dst: interrupted\n' });
  });
});

describe('list', () => {
  test.each(['scenarios', 'faults', 'invariants', 'bugs'])(
    '%s prints one line for each entry, and the same as JSON',
    { tags: 'full' },
    (name) => {
      const { code, stdout, stderr } = kelpie('list', name);
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
      type Row = {
        readonly id: string;
        readonly summary: string;
        readonly spec?: string;
      };
      const rows = JSON.parse(kelpie('list', name, '--json').stdout) as readonly Row[];
      expect(rows.length).toBeGreaterThan(0);
      const lines = stdout.trimEnd().split('\n');
      expect(lines.map((line) => line.split(/ {2,}/))).toEqual(
        rows.map(({ id, summary, spec }) => [
          id,
          summary,
          ...((name === 'bugs' || name === 'invariants') && spec !== undefined ? [spec] : []),
        ]),
      );
    },
  );

  test('has the documented ids', { tags: 'full' }, () => {
    const ids = (name: string): string[] =>
      (JSON.parse(kelpie('list', name, '--json').stdout) as { readonly id: string }[]).map(({ id }) => id);
    expect(ids('scenarios')).toContain('kelpie-cluster');
    expect(ids('bugs')).toEqual(expect.arrayContaining(['kv-write-through', 'racy-claim']));
    expect(ids('invariants')).toEqual(
      expect.arrayContaining(['single-activation', 'transaction-atomicity', 'conservation', 'durable-on-success']),
    );
    expect(ids('faults')).toEqual(expect.arrayContaining(['network/loss', 'network/partition', 'crash/kill', 'database/conflict']));
  });

  test('scenarios show what they offer to faults', { tags: 'full' }, () => {
    const scenarios = JSON.parse(kelpie('list', 'scenarios', '--json').stdout) as {
      readonly id: string;
      readonly offers: readonly string[];
    }[];
    const withoutOffers = scenarios.filter(({ offers }) => offers.length === 0).map(({ id }) => id);
    const drills = ['cyclic-hooks', 'damaged-records', 'fatal-calls', 'full-store', 'kept-times', 'lost-members', 'malformed-messages'];
    drills.push('mistaken-code', 'quiet-cluster', 'reached-limits', 'repeated-calls', 'repeated-messages', 'uncertain-commits');
    expect(withoutOffers.toSorted()).toEqual([...drills, 'unreliable-peers', 'wrong-deployments', 'ordinary-days'].toSorted());
    expect(scenarios.filter(({ offers }) => offers.includes('disk')).map(({ id }) => id)).toContain('kelpie-cluster');
  });

  test('faults show their family, whether they are core faults, and the counts of the last check', { tags: 'full' }, () => {
    type Row = {
      readonly id: string;
      readonly fired: number;
      readonly hadEffect: number;
      readonly scripted: boolean;
      readonly needs: readonly string[];
    };
    const faults = JSON.parse(kelpie('list', 'faults', '--json').stdout) as readonly Row[];
    // The counts come from Kelpie's scenarios, which are no simulations and have neither TCP nor its servers.
    // A fault that chooses steps from an earlier run has no counts either.
    const choosing = ['crash/rare-steps', 'crash/during-recovery', 'network/stragglers'];
    const ofKelpie = faults.filter(
      ({ id, needs }) =>
        !choosing.includes(id) && !needs.some((need) => ['simulation', 'connections', 'postgres', 'redis', 'aws'].includes(need)),
    );
    for (const { id, fired, hadEffect, scripted } of ofKelpie)
      expect({ id, shown: fired > 0 && hadEffect > 0 && hadEffect <= fired }).toEqual({ id, shown: !scripted });
    expect(faults).toContainEqual(expect.objectContaining({ id: 'network/loss', family: 'network', core: true, needs: ['network'] }));
  });

  test('a reader that closes the pipe early causes no error', { tags: 'full' }, () => {
    const failing = `'${process.execPath}' '${bin}' run --bug no-sync --seed ${LOSING_SEED}`;
    expect(spawnSync('bash', ['-c', `set -o pipefail; ${failing} 2>&1 | true`], { cwd: counter.directory }).status).toBe(1);
    const { status, stdout, stderr } = spawnSync('sh', ['-c', `'${process.execPath}' '${bin}' list faults | head -n 1`], {
      encoding: 'utf8',
    });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout.trimEnd().split('\n')).toHaveLength(1);
  });
});
