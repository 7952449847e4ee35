/** Tests the built `shrink` command. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import type { CaseFile } from '../../cases/case.js';
import { counterProject, LOSING_SEED } from '../../fixtures/counter-project.js';
import type { Sizes } from './shrinking.js';

const project = counterProject();
const kelpie = (...args: readonly string[]) => project.run(`kelpie-dst ${args.join(' ')}`);
const caseFileOf = (name: string): CaseFile => JSON.parse(project.read(name)) as CaseFile;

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
  const small = `counter-no-sync-${LOSING_SEED}.min.json`;

  test('shrinks a failing seed, saves the case, and shows that each part is necessary', { tags: 'full' }, () => {
    const { code, stdout } = kelpie('shrink', LOSING_SEED, '--bug', 'no-sync', '--json');
    expect(code).toBe(1);
    const { from, to, runs, saved, violations, necessity } = JSON.parse(stdout) as Document;
    expect([from.operations, to.operations, to.faults]).toEqual([12, 1, 1]);
    expect(runs).toBeGreaterThan(10);
    expect(saved).toBe(small);
    const [everything, ...parts] = necessity;
    expect(everything).toMatchObject({ kind: 'everything', ownSeed: { failsAlike: true } });
    expect(parts.length).toBe(
      to.operations + to.faults + to.knobs + to.buggifyPoints + parts.filter(({ kind }) => UNCOUNTED.includes(kind)).length,
    );
    // Shrinking also tries other seeds, so no part can be left out with any of them.
    for (const { ownSeed, failing } of parts) expect({ alike: ownSeed.failsAlike, failing }).toEqual({ alike: false, failing: 0 });
    const file = caseFileOf(small);
    expect(file.expected.invariant).toBe(violations[0]?.invariant);
    expect(file.case.workload.operations).toHaveLength(to.operations);
  });

  test('the saved case replays, and shrinking it again changes nothing', { tags: 'full' }, () => {
    expect(kelpie('replay', small)).toMatchObject({ code: 1, stdout: expect.stringMatching(/^reproduced: /m) as string });
    const { code, stdout } = kelpie('shrink', small, '--out', 'again.json', '--workers', '1');
    expect(code).toBe(1);
    expect(stdout).toMatch(/nothing more can be left out/);
    expect(stdout).toMatch(/The case without each of its parts:/);
    expect(caseFileOf('again.json').case).toEqual(caseFileOf(small).case);
  });

  test('does not try a large case without each of its parts', { tags: 'full' }, () => {
    const file = caseFileOf(small);
    const { workload } = file.case;
    const operations = Array.from({ length: 50 }, (_, id) => ({ ...workload.operations[0], id }));
    project.write({ 'large.json': JSON.stringify({ ...file, case: { ...file.case, workload: { ...workload, operations } } }) });
    // Twenty seeds for each of fifty operations would take far longer than the bound.
    const { stdout } = kelpie('shrink', 'large.json', '--runs', '1', '--out', 'bounded.json');
    expect(stdout).toMatch(/not tried: the case has too many parts/);
  });
});
