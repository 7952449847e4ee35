/**
 * Tests the built `storm`, `replay` and `report`, and storms over programs that hang, crash or use too much memory. These need the build,
 * because worker threads load JavaScript.
 */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { StormReport } from '../../../reports/storm-report.js';
import { counterProject } from '../../fixtures/counter-project.js';
import { catalogue as leaky } from '../../fixtures/leaky-catalogue.js';
import { catalogue } from '../../fixtures/planted-catalogue.js';
import type { Batch } from './batches.js';
import type { CaseFile } from '../../cases/case.js';
import type { Plan } from './plan.js';
import type { SeedResult } from './seed-result.js';
import { bin, built } from '../../fixtures/built.js';
import type { StormOptions } from './storm-options.js';

const { runStorm } = (await import(built('runner/campaigns/storm/storm.js'))) as typeof import('./storm.js');
/** Of the sixteen seeds from this one on, one throws, one uses too much memory and one hangs. */
const FROM = 110;

const project = counterProject();
const folder = project.directory;
const kelpie = (...args: readonly string[]) => project.run(`kelpie-dst ${args.join(' ')}`);

describe('a storm over programs that fail', () => {
  const plan: Plan = {
    scenarios: ['planted'],
    profile: 'none',
    bug: null,
    from: FROM,
    seeds: 16,
    shard: { index: 1, of: 1 },
  };

  async function resultsOf(workers: number, more: Partial<StormOptions> = {}) {
    const results: SeedResult[] = [];
    const stopped = await runStorm(plan, {
      catalogue,
      catalogueUrl: new URL('../../fixtures/planted-catalogue.js', import.meta.url),
      workers,
      hangTimeoutMs: 2_000,
      heapMbMax: 64,
      onResults: (batch) => void results.push(...batch),
      ...more,
    });
    return { stopped, results: results.sort((a, b) => a.position - b.position) };
  }

  test('gives each seed its own verdict, with one worker and with two', { tags: 'full' }, async () => {
    const { stopped, results } = await resultsOf(2);
    expect(stopped).toBeUndefined();
    expect(results.map(({ seed }) => seed)).toEqual(Array.from({ length: plan.seeds }, (_, i) => FROM + i));
    const failed = results.filter(({ verdict }) => verdict !== 'pass');
    expect(failed.map(({ verdict, signature }) => `${verdict} ${signature}`).sort()).toEqual([
      'crash crash: # crashed: TypeError: no such account',
      'crash crash: the run used more than # MB of memory in event #, on #, at # s of simulated time',
      'hang hang: no progress for # s of CPU time in event #, on #, at # s of simulated time',
    ]);
    const alone = await resultsOf(1);
    // The event at which a run exceeds the memory depends on the machine.
    const bare = (result: SeedResult) => ({ ...result, events: 0 });
    expect(alone.results.map(bare)).toEqual(results.map(bare));
  });

  test('begins no more runs after the first failure, after its budget, and after a signal', async () => {
    const fast = await resultsOf(1, { failFast: true });
    expect(fast.stopped).toBe('fail-fast');
    expect(fast.results.length).toBeLessThan(plan.seeds);
    expect(await resultsOf(1, { msLeft: () => 0 })).toEqual({ stopped: 'budget', results: [] });
    expect(await resultsOf(1, { signal: AbortSignal.abort() })).toEqual({ stopped: 'interrupted', results: [] });
    expect(await resultsOf(1, { signal: AbortSignal.timeout(1_500), hangTimeoutMs: 60_000 })).toMatchObject({ stopped: 'interrupted' });
  });

  test('skips finished runs, and rejects when the catalogue cannot be loaded', { tags: 'full' }, async () => {
    const done = new Set(Array.from({ length: plan.seeds }, (_, i) => i));
    expect(await resultsOf(2, { done })).toEqual({ stopped: undefined, results: [] });
    await expect(resultsOf(1, { catalogueUrl: new URL('nowhere.js', import.meta.url) })).rejects.toThrow('cannot be loaded');
  });
});

describe('later determinism checks repeat their run in a worker', { tags: 'full' }, () => {
  /** Of the runs 10 and 12. The first is checked in the second process, and the other in a worker. */
  async function lateChecksOf(scenario: string, done = new Set<number>()): Promise<(string | null | undefined)[]> {
    const results: SeedResult[] = [];
    const catalogueUrl = new URL('../../fixtures/leaky-catalogue.js', import.meta.url);
    await runStorm(
      { scenarios: [scenario], profile: 'none', bug: null, from: 1, seeds: 13, shard: { index: 1, of: 1 } },
      { catalogue: leaky, catalogueUrl, workers: 1, checkedOneIn: 2, done, onResults: (batch) => void results.push(...batch) },
    );
    return [10, 12].map((position) => results.find((result) => result.position === position)?.twin);
  }

  test('and pass an equal run', async () => {
    expect(await lateChecksOf('tight')).toEqual(['', '']);
  });

  test('and fail a run that only that worker repeats differently', async () => {
    expect(await lateChecksOf('changes-late')).toEqual(['', expect.stringContaining('another run in a worker, after other seeds')]);
  });

  test('and let the second process find where a run differs', async () => {
    const earlier = new Set(Array(12).keys());
    expect((await lateChecksOf('captured-clock', earlier))[1]).toContain('The first event that differs');
  });
});

test('every n-th run is repeated in another process, and fails when it differs there', { tags: 'full' }, async () => {
  const results: SeedResult[] = [];
  const catalogueUrl = new URL('../../fixtures/leaky-catalogue.js', import.meta.url);
  await runStorm(
    { scenarios: ['tight', 'captured-zone'], profile: 'none', bug: null, from: 1, seeds: 4, shard: { index: 1, of: 1 } },
    { catalogue: leaky, catalogueUrl, workers: 2, checkedOneIn: 3, onResults: (batch) => void results.push(...batch) },
  );
  const found = results
    .sort((a, b) => a.position - b.position)
    .map(({ scenario, verdict, twin }) => [scenario, verdict, twin?.split(' ', 2).join(' ')]);
  expect(found).toEqual([
    ['tight', 'pass', ''],
    ['captured-zone', 'pass', undefined],
    ['tight', 'pass', undefined],
    ['captured-zone', 'nondeterminism', 'the same'],
    ['tight', 'pass', undefined],
    ['captured-zone', 'pass', undefined],
    ['tight', 'pass', ''],
    ['captured-zone', 'pass', undefined],
  ]);
});

test('an error of onResults ends the storm, and unfinished batches are given back', { tags: 'full' }, async () => {
  const ended: number[] = [];
  const givenBack: number[] = [];
  let next = 0;
  const take = async (): Promise<Batch> => {
    const position = next++;
    return { positions: [position], end: async () => void ended.push(position), giveBack: async () => void givenBack.push(position) };
  };
  const storm = runStorm(
    { scenarios: ['tight'], profile: 'none', bug: null, from: 1, seeds: 1_000, shard: { index: 1, of: 1 } },
    {
      catalogue: leaky,
      catalogueUrl: new URL('../../fixtures/leaky-catalogue.js', import.meta.url),
      workers: 1,
      source: { take },
      onResults([result]) {
        if (result?.position === 2) throw new Error('the disk is full');
      },
    },
  );
  await expect(storm).rejects.toThrow('the disk is full');
  expect(ended).toEqual([0, 1]);
  // Batch 3 may have begun before the results of batch 2 were handed over.
  expect(givenBack).toEqual([2, 3].slice(0, next - 2));
});

const SHORT = ['storm', '--seeds', '20', '--bug', 'no-sync', '--json'];
const reportOf = (text: string): StormReport => JSON.parse(text) as StormReport;
const timeless = (report: StormReport) => ({ ...report, wallMs: 0, seedsPerSecond: 0 });

describe('the command', () => {
  test('gives the same report with one worker and with two, and saves it', { tags: 'full' }, () => {
    const one = kelpie(...SHORT, '--workers', '1', '--out', 'found');
    const two = kelpie(...SHORT, '--workers', '2');
    expect({ code: one.code, stderr: one.stderr }).toEqual({ code: 1, stderr: '' });
    const report = reportOf(one.stdout);
    expect(timeless(reportOf(two.stdout))).toEqual(timeless(report));
    expect(report).toMatchObject({ seeds: 20, notRun: 0 });
    const [group] = report.failures;
    expect(group?.reproduce).toBe(`npx kelpie-dst run --scenario ./kelpie-dst.config.ts --seed ${group?.smallest.seed} --bug no-sync`);
    expect(reportOf(readFileSync(join(folder, 'found', 'report.json'), 'utf8'))).toEqual(report);
    const failing = report.scenarios.filter(({ failed }) => failed > 0);
    expect(readFileSync(join(folder, 'found', 'junit.xml'), 'utf8')).toContain(`failures="${failing.length}"`);

    // As if the storm had been killed: one batch is cut off.
    const path = join(folder, 'found', 'results.jsonl');
    const linesNow = (): readonly string[] => readFileSync(path, 'utf8').split('\n').filter(Boolean);
    const storedNow = (): number => linesNow().flatMap((line) => JSON.parse(line).results as unknown[]).length;
    // A slow machine stores a batch in several lines.
    const lines = linesNow();
    expect(lines.length).toBeGreaterThanOrEqual(3);
    expect(storedNow()).toBe(report.seeds);
    writeFileSync(path, `${lines.slice(0, -1).join('\n')}\n${lines.at(-1)?.slice(0, 100)}`);
    const resumed = kelpie(...SHORT, '--out', 'found', '--resume');
    expect(timeless(reportOf(resumed.stdout))).toEqual(timeless(report));
    expect(storedNow()).toBe(report.seeds);

    const again = kelpie(...SHORT, '--out', 'found');
    expect({ code: again.code, stderr: again.stderr }).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('continue it with --resume') as string,
    });
    const other = kelpie('storm', '--seeds', '21', '--bug', 'no-sync', '--out', 'found', '--resume');
    expect({ code: other.code, stderr: other.stderr }).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("the storm in 'found' has seeds 20, and this command has 21") as string,
    });
    appendFileSync(path, '{"results":[{}]}\n');
    expect(kelpie(...SHORT, '--out', 'found', '--resume').stderr).toContain(
      `line ${linesNow().length} of 'found/results.jsonl' is damaged`,
    );
  });

  test('replays the saved failures, and shows the first difference', { tags: 'full' }, () => {
    const failures = spawnSync('ls', [join(folder, 'found', 'failures')], { encoding: 'utf8' })
      .stdout.split('\n')
      .filter((name) => name !== '' && !name.endsWith('.html'));
    expect(failures.slice(0, 3)).toEqual(['json', 'min.json', 'txt'].map((ending) => failures[0]?.replace(/json$/, ending)));
    const small = JSON.parse(readFileSync(join(folder, 'found', 'failures', failures[1] ?? ''), 'utf8')) as CaseFile;
    expect(small.case.workload.operations.length).toBe(1);
    expect(kelpie('replay', join('found', 'failures', failures[1] ?? '')).stdout).toMatch(/^reproduced: /m);
    const file = join('found', 'failures', failures[0] ?? '');
    expect(readFileSync(join(folder, file.replace('.json', '.txt')), 'utf8')).toContain('The events that led to the failure:');
    const saved = JSON.parse(readFileSync(join(folder, file), 'utf8')) as CaseFile;
    const outcomeOf = (changed: unknown) => {
      writeFileSync(join(folder, 'changed.json'), JSON.stringify(changed));
      const { code, stdout, stderr } = kelpie('replay', 'changed.json', '--json');
      return { code, outcome: stdout === '' ? stderr : (JSON.parse(stdout) as { readonly outcome: string }).outcome };
    };
    const { bug: _, ...correct } = saved.case;
    expect(outcomeOf(saved)).toEqual({ code: 1, outcome: 'reproduced' });
    expect(outcomeOf({ ...saved, expected: { ...saved.expected, traceHash: '0'.repeat(16) } })).toEqual({ code: 1, outcome: 'drifted' });
    const other = { ...saved.expected, invariant: 'counted-once', identity: '0'.repeat(8) };
    expect(outcomeOf({ ...saved, expected: other })).toEqual({ code: 1, outcome: 'changed' });
    expect(outcomeOf({ ...saved, case: correct })).toEqual({ code: 0, outcome: 'gone' });
    expect(small.log?.length).toBeGreaterThan(10);
    const { bug: __, ...withoutBug } = small.case;
    expect(outcomeOf({ ...small, case: withoutBug })).toEqual({ code: 0, outcome: 'gone' });
    const printed = kelpie('replay', 'changed.json').stdout;
    expect(printed).toMatch(
      /^gone: [^]*The first event that differs is line \d+ of the saved log:\n {2}before {2}\d+ .*\n {2}now {5}\d+ /m,
    );
    for (const [changed, text] of [
      [{ ...saved, version: 2 }, 'has version 2, and this kelpie-dst reads version 1'],
      [{ hello: 1 }, 'is not a case file: its format is missing'],
      [{ ...saved, case: { ...saved.case, quantumMicros: 'x' } }, 'is not a valid case file: case.quantumMicros: '],
      [{ ...saved, case: { ...saved.case, scenario: 'gone' } }, "there is no scenario 'gone'"],
    ] as const)
      expect(outcomeOf(changed)).toEqual({ code: 2, outcome: expect.stringContaining(text) as string });
    writeFileSync(join(folder, 'torn.json'), '{');
    expect(kelpie('replay', 'torn.json').stderr).toContain("'torn.json' is not JSON");
    expect(kelpie('replay', 'nowhere.json').code).toBe(2);
  });

  const QUICK = ['storm', '--bug', 'no-sync', '--json'];
  /** The stored results of a storm. */
  const stored = (out: string): SeedResult[] =>
    readFileSync(join(folder, out, 'results.jsonl'), 'utf8')
      .split('\n')
      .filter(Boolean)
      .flatMap((line) => (JSON.parse(line) as { readonly results: SeedResult[] }).results);

  test('the shards together have the runs of the whole storm', { tags: 'full' }, () => {
    const all = ['--seeds', '11', '--no-shrink'];
    const whole = reportOf(kelpie(...QUICK, ...all, '--out', 'whole').stdout);
    const shards = [1, 2, 3].map((index) => {
      const { stdout } = kelpie(...QUICK, ...all, '--shard', `${index}/3`, '--out', `shard-${index}`);
      return reportOf(stdout);
    });
    expect(shards.map(({ seeds }) => seeds)).toEqual([4, 4, 3]);
    expect(shards.reduce((sum, { failed }) => sum + failed, 0)).toBe(whole.failed);
    expect(whole.failed).toBeGreaterThan(0);
    // A result lists only the steps that are new to its batch. The next test compares their sums.
    const bare = (results: SeedResult[]) =>
      results.map((result) => ({ ...result, position: 0, twin: null, steps: null })).sort((a, b) => Number(a.seed) - Number(b.seed));
    expect(bare(['shard-1', 'shard-2', 'shard-3'].flatMap(stored))).toEqual(bare(stored('whole')));
  });

  test('report gives the same report again, also without the saved one, and combines shards', { tags: 'full' }, () => {
    const before = readFileSync(join(folder, 'whole', 'report.json'), 'utf8');
    rmSync(join(folder, 'whole', 'junit.xml'));
    expect(kelpie('report', 'whole', '--json')).toEqual({ code: 1, stdout: before, stderr: '' });
    expect(readFileSync(join(folder, 'whole', 'report.json'), 'utf8')).toBe(before);
    expect(readFileSync(join(folder, 'whole', 'junit.xml'), 'utf8')).toContain('<testsuite');
    // A storm that was killed has no report.json.
    rmSync(join(folder, 'whole', 'report.json'));
    const killed = reportOf(kelpie('report', 'whole', '--json').stdout);
    expect(killed).toEqual({ ...reportOf(before), stopped: 'interrupted', wallMs: 0, seedsPerSecond: 0 });
    mkdirSync(join(folder, 'no-runs'));
    copyFileSync(join(folder, 'whole', 'storm.json'), join(folder, 'no-runs', 'storm.json'));
    writeFileSync(join(folder, 'no-runs', 'results.jsonl'), '');
    expect(kelpie('report', 'no-runs').code).toBe(3);

    const shards = ['shard-1', 'shard-2', 'shard-3'];
    // The position of a run in its shard decides whether it is repeated.
    const bare = (report: StormReport) => ({ ...timeless(report), determinismChecks: null });
    const whole = kelpie('report', ...shards, '--json', '--out', 'together');
    expect(bare(reportOf(whole.stdout))).toEqual(bare(reportOf(before)));
    expect(readFileSync(join(folder, 'together', 'report.json'), 'utf8')).toBe(whole.stdout);
    expect(reportOf(kelpie('report', 'shard-1', 'shard-3', '--json').stdout)).toMatchObject({ seeds: 7, notRun: 4 });
    expect(kelpie('report', 'shard-2').stdout).toMatch(/seeds +from 0, .*, shard 2 of 3\n/);
    mkdirSync(join(folder, 'other'));
    const header = readFileSync(join(folder, 'shard-1', 'storm.json'), 'utf8');
    writeFileSync(join(folder, 'other', 'storm.json'), header.replace('"seeds":11', '"seeds":12'));
    for (const [folders, text] of [
      [['nothing'], "'nothing' has no storm; run one with: npx kelpie-dst storm --out nothing"],
      [['shard-1', 'other'], "'shard-1' and 'other' have different storms; name only shards of the same storm"],
      [['shard-1', 'shard-1'], "'shard-1' and 'shard-1' both have shard 1 of 3; name each shard once"],
      [['shard-1', '--out', join('shard-1', 'storm.json')], 'the reports cannot be written to'],
    ] as const)
      expect(kelpie('report', ...folders)).toMatchObject({ code: 2, stderr: expect.stringContaining(text) as string });
  });

  test('--check-determinism repeats every run', { tags: 'full' }, () => {
    const quiet = ['storm', '--seeds', '5', '--json'];
    expect(reportOf(kelpie(...quiet).stdout).determinismChecks).toEqual({ checked: 1, differed: 0 });
    expect(reportOf(kelpie(...quiet, '--check-determinism').stdout).determinismChecks).toEqual({ checked: 5, differed: 0 });
  });

  test('--fail-fast ends the storm at the first failure, --budget after its time, and the rest is counted', { tags: 'full' }, () => {
    const fast = kelpie(...QUICK, '--seeds', '500', '--fail-fast', '--workers', '1');
    expect(fast.code).toBe(1);
    expect(reportOf(fast.stdout)).toMatchObject({ stopped: 'fail-fast', failed: 1 });
    const short = reportOf(kelpie(...QUICK, '--seeds', '100000', '--budget', '1s').stdout);
    expect(short.stopped).toBe('budget');
    expect(short.seeds + short.notRun).toBe(100_000);
  });

  test('--from-git begins with the current commit', { tags: 'full' }, () => {
    const repository = join(folder, 'repository');
    const git = (...args: readonly string[]) => spawnSync('git', ['-C', repository, ...args], { encoding: 'utf8' }).stdout.trim();
    spawnSync('git', ['init', '-q', repository]);
    git('-c', 'user.name=x', '-c', 'user.email=x@example.org', 'commit', '-q', '--allow-empty', '-m', 'first');
    const head = git('rev-parse', 'HEAD');
    const { stdout } = spawnSync(process.execPath, [bin, ...QUICK, '--seeds', '2', '--from-git'], { cwd: repository, encoding: 'utf8' });
    expect(head).toMatch(/^[0-9a-f]{40}$/);
    expect(reportOf(stdout)).toMatchObject({ from: head, seeds: 2 });
  });

  test('rejects --from-git outside a Git repository', { tags: 'full' }, () => {
    expect(kelpie('storm', '--from-git')).toMatchObject({ code: 2, stderr: expect.stringContaining('git finds no commit here') as string });
  });
});

test('--runs spreads a storm by the weights of the built-in scenarios, and `report` reads it', () => {
  const asked = ['storm', '--scenario', 'checkpoint-restore', '--scenario', 'phantom-list', '--runs', '11', '--workers', '1'];
  const seedsIn = ({ stdout }: { stdout: string }) => (JSON.parse(stdout) as StormReport).scenarios.map(({ seeds }) => seeds);
  expect(seedsIn(kelpie(...asked, '--out', 'spread', '--json'))).toEqual([9, 2]);
  expect(seedsIn(kelpie('report', 'spread', '--json'))).toEqual([9, 2]);
  expect(kelpie(...asked, '--shard', '1/2')).toMatchObject({ code: 2, stderr: expect.stringContaining('--shard needs the same for all') });
});
