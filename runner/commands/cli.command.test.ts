/** Tests the built command by its exit code, stdout and stderr. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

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

/** A short run that passes. */
const QUICK = ['run', '--profile', 'none', '--sim-time', '1s'];

interface Document {
  readonly seed: number | string;
  readonly verdict: string;
  readonly traceHash: string;
  readonly traceEvents: number;
  readonly reproduce: string;
  readonly violations: readonly { readonly invariant: string; readonly spec?: string }[];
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
  test('prints the seed, the case, the verdict and the command that runs it again', { tags: 'full' }, () => {
    const { code, stdout, stderr } = kelpie(...QUICK, '--seed', '42', '--verbose');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(kelpie(...QUICK, '--seed', '42').stdout).not.toMatch(/^ {2}knobs /m);
    const lines = stdout.split('\n');
    expect(lines[0]).toMatch(/^seed 42 {2}scenario kelpie-cluster {2}profile none {2}\(kelpie-dst \d+\.\d+\.\d+, Node [\d.]+, \w+ \w+\)$/);
    for (const label of ['world', 'chaos', 'schedule', 'network', 'faults', 'knobs', 'limits'])
      expect(stdout).toMatch(new RegExp(`^  ${label} +\\S`, 'm'));
    expect(stdout).toContain('chaos      1 s of simulated time');
    expect(stdout).toMatch(/^verdict pass$/m);
    expect(stdout).toMatch(/^ {2}trace +hash [0-9a-f]{16} over /m);
    expect(lines.slice(-3)).toEqual(['Run it again:', '  npx kelpie-dst run --seed 42 --profile none --sim-time 1s', '']);
    // stdout is not a terminal, so there are no colours.
    expect(stdout).not.toContain('\u001b');
  });

  test('draws a seed when none is given, and its command repeats exactly this run', { tags: 'full' }, () => {
    const first = documentOf(kelpie(...QUICK, '--json'));
    expect(first.reproduce).toBe(`npx kelpie-dst run --seed ${first.seed} --profile none --sim-time 1s`);
    const again = documentOf(kelpie(...first.reproduce.split(' ').slice(2), '--json'));
    expect({ ...again, wallMs: 0 }).toEqual({ ...first, wallMs: 0 });
  });

  test('accepts a git commit as seed', { tags: 'full' }, () => {
    const commit = '4b825dc642cb6eb9a060e54bf8d69288fbee4904';
    expect(documentOf(kelpie(...QUICK, '--json', '--seed', commit))).toMatchObject({ seed: commit, verdict: 'pass' });
  });

  test('--json prints only one document, with every documented field', { tags: 'full' }, () => {
    const result = kelpie('run', '--seed', '42', '--sim-time', '2s', '--json');
    expect(result.stderr).toBe('');
    expect(documentOf(result)).toMatchObject({
      seed: 42,
      scenario: 'kelpie-cluster',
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

  test('draws only the requested faults, and the requested schedule', { tags: 'full' }, () => {
    const args = ['run', '--seed', '7', '--fault', 'network/loss', '--fault', 'network/delay', '--strategy', 'pct', '--sim-time', '2s'];
    const document = JSON.parse(kelpie(...args, '--json').stdout) as {
      readonly faults: readonly { readonly id: string }[];
      readonly case: { readonly strategy: { readonly kind: string } };
      readonly reproduce: string;
    };
    expect(document.faults.map(({ id }) => id)).toEqual(['network/delay', 'network/loss']);
    expect(document.case.strategy.kind).toBe('pct');
    expect(document.reproduce).toBe(`npx kelpie-dst ${args.join(' ')}`);
  });

  test('--trace writes each event as one line of canonical JSON, and does not change the run', { tags: 'full' }, () => {
    const traced = documentOf(kelpie(...QUICK, '--seed', '3', '--json', '--trace', 'trace.jsonl'));
    const lines = readFileSync(join(folder, 'trace.jsonl'), 'utf8').split('\n');
    expect(lines.pop()).toBe('');
    expect(lines).toHaveLength(traced.traceEvents);
    for (const [index, line] of lines.entries()) expect(JSON.parse(line)).toMatchObject({ index });
    expect(traced.traceHash).toBe(documentOf(kelpie(...QUICK, '--seed', '3', '--json')).traceHash);
  });

  test('--trace replaces an existing file', { tags: 'full' }, () => {
    writeFileSync(join(folder, 'old.jsonl'), 'old');
    expect(kelpie(...QUICK, '--seed', '3', '--trace', 'old.jsonl').code).toBe(0);
    expect(readFileSync(join(folder, 'old.jsonl'), 'utf8')).toMatch(/^\{"at":0,/);
  });

  test('Ctrl-C ends it with exit code 130', { tags: 'full' }, async () => {
    const child = spawn(process.execPath, [bin, 'run', '--seed', '1'], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
    let stderr = '';
    child.stderr.on('data', (data: Buffer) => {
      stderr += data.toString();
    });
    // The case is printed before the worker is loaded.
    child.stdout.once('data', () => child.kill('SIGINT'));
    const code = await new Promise((resolve) => child.on('close', resolve));
    expect({ code, stderr }).toEqual({ code: 130, stderr: 'kelpie-dst: interrupted\n' });
  });
});

describe('a known bug', () => {
  /** The first seed with faults that violates an invariant with a spec: only these failures show a state of the spec. */
  function failing(bug: string): { readonly seed: number; readonly result: Result } {
    for (let seed = 1; seed <= 60; seed++) {
      const json = kelpie('run', '--seed', String(seed), '--bug', bug, '--json');
      if (json.code === 0) continue;
      const { violations, faults } = documentOf(json);
      if (violations[0]?.spec === undefined || faults.length === 0) continue;
      return { seed, result: kelpie('run', '--seed', String(seed), '--bug', bug) };
    }
    throw new Error(`60 seeds did not find ${bug}`);
  }

  test('ends with exit code 1 and shows what led to the failure', { tags: 'full' }, () => {
    const { seed, result } = failing('racy-claim');
    expect({ code: result.code, stderr: result.stderr }).toEqual({ code: 1, stderr: '' });
    expect(result.stdout).toMatch(/^seed \d+ {2}scenario [\w-]+ {2}profile swarm {2}bug racy-claim {2}\(kelpie-dst /m);
    expect(result.stdout).toMatch(/^verdict violation/m);
    expect(result.stdout).toMatch(/^Violated: [A-Z].+\.$/m);
    for (const label of ['expected', 'seen', 'faults']) expect(result.stdout).toMatch(new RegExp(`^  ${label} +\\S`, 'm'));
    const [, log = ''] = /^What led there:\n((?:.+\n)+)/m.exec(result.stdout) ?? [];
    expect(log.match(/^. +\d/gm)?.length).toBeLessThanOrEqual(29);
    expect(log).toMatch(/^> +\d+\.\d+ m?s {2}\w+ +\w/m);
    expect(result.stdout).toContain(
      `Find the smallest case that fails in the same way:\n  npx kelpie-dst shrink ${seed} --bug racy-claim\n`,
    );
    expect(result.stdout.trimEnd().split('\n').at(-1)).toBe(`  npx kelpie-dst run --seed ${seed} --bug racy-claim`);

    const json = kelpie('run', '--seed', String(seed), '--bug', 'racy-claim', '--json');
    expect(json.code).toBe(1);
    const { verdict, violations } = documentOf(json);
    // Violations of specs may follow.
    expect(verdict).toBe('violation');
    expect(violations[0]?.invariant).toMatch(/^[a-z][a-z-]+$/);
    const verbose = kelpie('run', '--seed', String(seed), '--bug', 'racy-claim', '--verbose').stdout;
    expect(verbose).toContain(documentOf(json).traceHash);
    expect(verbose).toMatch(/^> +\d+\.\d+ m?s {2}.+ {2}\(src\/kelpie\/[\w./-]+\.ts:\d+, event \d+\)$/m);
    expect(verbose).toContain('The events that led to the failure:');
    expect(verbose).toContain('Faults active at that time:');
    expect(verbose).toMatch(/^State of .+ in the spec Kelpie\w+, /m);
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
    // The counts come from Kelpie's scenarios, which are no simulations and have neither TCP nor PostgreSQL.
    // A fault that chooses steps from an earlier run has no counts either.
    const choosing = ['crash/rare-steps', 'crash/during-recovery', 'network/stragglers'];
    const ofKelpie = faults.filter(
      ({ id, needs }) => !choosing.includes(id) && !needs.some((need) => ['simulation', 'connections', 'postgres', 'redis'].includes(need)),
    );
    for (const { id, fired, hadEffect, scripted } of ofKelpie)
      expect({ id, shown: fired > 0 && hadEffect > 0 && hadEffect <= fired }).toEqual({ id, shown: !scripted });
    expect(faults).toContainEqual(expect.objectContaining({ id: 'network/loss', family: 'network', core: true, needs: ['network'] }));
  });

  test('a reader that closes the pipe early causes no error', { tags: 'full' }, () => {
    const failing = `'${process.execPath}' '${bin}' run --scenario wal-recovery --bug wal-no-fsync --seed 0`;
    expect(spawnSync('bash', ['-c', `set -o pipefail; ${failing} 2>&1 | true`]).status).toBe(1);
    const { status, stdout, stderr } = spawnSync('sh', ['-c', `'${process.execPath}' '${bin}' list faults | head -n 1`], {
      encoding: 'utf8',
    });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout.trimEnd().split('\n')).toHaveLength(1);
  });
});
