/** Tests the built `shrink` command. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StormReport } from '../../../reports/storm-report.js';
import type { CaseFile } from '../../cases/case.js';
import { bin } from '../../fixtures/built.js';
import type { Sizes } from './shrinking.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-shrink-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function kelpie(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

/** Kinds of parts that the sizes do not count. */
const UNCOUNTED: readonly string[] = ['bug', 'network', 'grid', 'schedule'];

interface Document {
  readonly from: Sizes;
  readonly to: Sizes;
  readonly runs: number;
  readonly minimal: boolean;
  readonly saved: string;
  readonly violations: readonly { readonly invariant: string }[];
  readonly necessity: readonly {
    readonly kind: string;
    readonly ownSeed: { readonly failsAlike: boolean };
    readonly failing: number | null;
  }[];
}

describe('shrink', () => {
  const [scenario, bug] = ['registry-capacity', 'racy-register'];
  let seed: string;
  let small: string;
  beforeAll(() => {
    const { stdout } = kelpie('storm', '--scenario', scenario, '--bug', bug, '--fail-fast', '--json');
    seed = String((JSON.parse(stdout) as StormReport).failures[0]?.smallest.seed);
    small = `${scenario}-${bug}-${seed}.min.json`;
  });

  test('shrinks a failing seed, saves the case, and shows that each part is necessary', { tags: 'full' }, () => {
    const { code, stdout } = kelpie('shrink', seed, '--scenario', scenario, '--bug', bug, '--json');
    expect(code).toBe(1);
    const { from, to, runs, saved, violations, necessity } = JSON.parse(stdout) as Document;
    expect(to.operations).toBeLessThanOrEqual(12);
    expect(to.faults).toBeLessThanOrEqual(2);
    expect(to.operations).toBeLessThan(from.operations);
    // Without operations, the capacity is never exceeded.
    expect(to.operations).toBeGreaterThan(0);
    expect(runs).toBeGreaterThan(10);
    expect(saved).toBe(small);
    const [everything, ...parts] = necessity;
    expect(everything).toMatchObject({ kind: 'everything', ownSeed: { failsAlike: true } });
    expect(parts.length).toBe(
      to.operations + to.faults + to.knobs + to.buggifyPoints + parts.filter(({ kind }) => UNCOUNTED.includes(kind)).length,
    );
    // Shrinking also tries other seeds, so no part can be left out with any of them.
    for (const { ownSeed, failing } of parts) expect({ alike: ownSeed.failsAlike, failing }).toEqual({ alike: false, failing: 0 });
    const file = JSON.parse(readFileSync(join(folder, small), 'utf8')) as CaseFile;
    expect(file.expected.invariant).toBe(violations[0]?.invariant);
    expect(file.case.workload.operations).toHaveLength(to.operations);
  });

  test('the saved case replays, and shrinking it again changes nothing', { tags: 'full' }, () => {
    expect(kelpie('replay', small)).toMatchObject({ code: 1, stdout: expect.stringMatching(/^reproduced: /m) as string });
    const { code, stdout } = kelpie('shrink', small, '--out', 'again.json', '--workers', '1');
    expect(code).toBe(1);
    expect(stdout).toMatch(/nothing more can be left out/);
    expect(stdout).toMatch(/The case without each of its parts:/);
    const [one, other] = [small, 'again.json'].map((name) => (JSON.parse(readFileSync(join(folder, name), 'utf8')) as CaseFile).case);
    expect(other).toEqual(one);
  });

  test('ends with the smallest case so far at a bound', { tags: 'full' }, () => {
    const { stdout } = kelpie(
      'shrink',
      '2',
      '--scenario',
      'kelpie-cluster',
      '--bug',
      'kv-write-through',
      '--runs',
      '1',
      '--out',
      'bounded.json',
    );
    expect(stdout).toMatch(/a bound was reached, so a smaller case may exist/);
    // Twenty seeds for each of fifty operations would take far longer than the bound.
    expect(stdout).toMatch(/not tried: the case has too many parts/);
    expect(existsSync(join(folder, 'bounded.json'))).toBe(true);
  });

  test.each([
    [['shrink', '2'], /^kelpie-dst: 2 passes, so there is nothing to shrink/],
    [
      ['shrink', '2', '--scenario', 'kelpie-cluster', '--bug', 'kv-write-through', '--out', 'nowhere/x.json'],
      /^kelpie-dst: the small case cannot be written to 'nowhere\/x.json'/,
    ],
  ])('rejects %j', { tags: 'full' }, (args, message) => {
    const { code, stdout, stderr } = kelpie(...args);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
  });
});
