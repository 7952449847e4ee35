import { describe, expect, test } from 'vitest';
import type { Case } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { scaled } from '../../src/fixtures/effort.js';
import { shrink } from '../campaigns/shrink/shrink.js';
import type { CaseVerdict } from '../runs/case-verdict.js';
import { checkCase, whyRefused } from './case-check.js';
import { CASE_SCHEMA } from './case-file.js';
import { find } from './catalogue.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { draw } from './draw.js';

const scenario = find('scenario', catalogue.scenarios, 'kelpie-cluster');
const drawn = draw(7, scenario, { faults: catalogue.faults, only: ['network/loss', 'disk/read-fail'] });

/** The case with its first fault changed. */
const changed = (change: Readonly<Record<string, unknown>>): Case => {
  const [first, ...rest] = drawn.faults;
  return { ...drawn, faults: [{ ...first, ...change }, ...rest] } as Case;
};
const withParams = (change: Readonly<Record<string, unknown>>): Case => changed({ params: { ...drawn.faults[0]?.params, ...change } });

const FAILS: CaseVerdict = { verdict: 'violation', invariant: 'x', signature: 'x', traceHash: 'f', events: 1, effects: 'e' };
const PASSES: CaseVerdict = { ...FAILS, verdict: 'pass', invariant: null, signature: 'pass' };

/** Shrinks without running anything. */
async function shrunk(from: Case, of: Scenario, fails: (run: Case) => boolean): Promise<Case> {
  const pool = {
    workers: 1,
    judgeCandidate: async (run: Case) => (fails(run) ? FAILS : PASSES),
    record: async () => ({ run: {}, trace: [] }),
  };
  return (await shrink(from, FAILS, { pool, scenario: of, faults: catalogue.faults, bounds: { runs: 400 } })).case;
}

/** The case with a field of its first operation on a server changed. */
const withOperation = (change: Readonly<Record<string, unknown>>): Case => {
  const { workload, ...rest } = draw(1, find('scenario', catalogue.scenarios, 'wal-recovery'), { faults: catalogue.faults, only: [] });
  const operations = workload.operations.filter(({ kind }) => kind === 'put').slice(0, 1);
  return { ...rest, workload: { ...workload, operations: operations.map((one) => ({ ...one, ...change })) } } as Case;
};

describe('a case from a file', () => {
  test('can run as a seed draws it, in every scenario and every profile', { tags: 'slow' }, () => {
    for (const one of catalogue.scenarios) {
      for (const profile of ['swarm', 'all', 'beyond-budget', 'none'] as const) {
        for (let seed = 0; seed < scaled(5); seed++) {
          expect(checkCase(draw(seed, one, { faults: catalogue.faults, profile }), catalogue)).toBe(one);
        }
      }
    }
  });

  test('can run after any shrinking of an operation, for every kind of operation of every scenario', { tags: 'slow' }, async () => {
    for (const one of catalogue.scenarios) {
      const cases = [0, 1, 2, 3, 4].map((seed) => draw(seed, one, { faults: catalogue.faults, profile: 'none' }));
      const kinds = new Map(cases.flatMap((run) => run.workload.operations.map((operation) => [operation.kind, { run, operation }])));
      for (const { run, operation } of kinds.values()) {
        const alone = { ...run, knobs: {}, workload: { ...run.workload, operations: [operation] } };
        // Every smaller form of the operation fails, so each of its numbers becomes as small as shrinking can make it.
        const small = await shrunk(alone, one, ({ workload }) => workload.operations.length === 1);
        expect(whyRefused(small, one, catalogue.faults), `${one.id} ${operation.kind}`).toBeUndefined();
        expect(CASE_SCHEMA.safeParse(small).error).toBeUndefined();
        expect(small.workload.operations).toMatchObject([{ atMicros: 0 }]);
      }
    }
  });

  test('can run after any shrinking of its faults', { tags: 'full' }, async () => {
    for (const one of catalogue.scenarios) {
      let judged = 0;
      const fails = (run: Case): boolean => {
        expect(checkCase(run, catalogue)).toBe(one);
        // Only some steps are taken, so that the next ones begin at different cases.
        return ++judged % 4 === 0;
      };
      await shrunk(draw(3, one, { faults: catalogue.faults, profile: 'all' }), one, fails);
      expect(judged).toBeGreaterThan(20);
    }
  });

  test('is never shrunk to one that its scenario refuses', async () => {
    const strict = { ...scenario, wrongInWorkload: ({ operations }) => (operations.length < 2 ? 'needs two operations' : undefined) };
    expect((await shrunk(drawn, strict, () => true)).workload.operations).toHaveLength(2);
  });

  test('may have a deadline of 0, which shrinking writes', () => {
    expect(checkCase(withOperation({ deadlineMicros: 0 }), catalogue).id).toBe('wal-recovery');
  });

  test.each<[string, Case, string]>([
    [
      'an unknown scenario',
      { ...drawn, scenario: 'kelpie-cluste' },
      "there is no scenario 'kelpie-cluste'; did you mean 'kelpie-cluster'?",
    ],
    ['an unknown bug', { ...drawn, bug: 'racy-clai' }, "there is no bug 'racy-clai'"],
    [
      'an unknown fault',
      changed({ id: 'disk/read-fai', label: 'disk/read-fai#1' }),
      "there is no fault 'disk/read-fai'; did you mean 'disk/read-fail'",
    ],
    [
      'a parameter out of range',
      withParams({ rate: { numerator: 3, denominator: 2 } }),
      'the parameters of fault \'disk/read-fail#1\' are wrong: rate must be a rate {numerator, denominator} of integers with 0 <= numerator <= denominator, 1 <= denominator, not {"numerator":3,"denominator":2}',
    ],
    ['a missing parameter', withParams({ nodes: [] }), 'nodes must be a list of at least 1 different node names, not []'],
    ['an unknown parameter', withParams({ rat: 1 }), 'rat is no parameter; there are startMicros, durationMicros, nodes, rate'],
    [
      'the label of another fault',
      changed({ label: 'network/loss#1' }),
      "fault 'disk/read-fail' has the label 'network/loss#1', and it must be 'disk/read-fail#' with the number of its episode",
    ],
    [
      'a label without a number',
      changed({ label: 'disk/read-fail' }),
      "fault 'disk/read-fail' has the label 'disk/read-fail', and it must be 'disk/read-fail#' with the number of its episode",
    ],
    [
      'one label twice',
      { ...drawn, faults: [...drawn.faults, ...drawn.faults] },
      "two faults of the case have the label 'disk/read-fail#1'",
    ],
    [
      'a fault that the scenario cannot have',
      { ...drawn, scenario: 'zombie-owner', knobs: {} },
      "fault 'disk/read-fail' needs disk, which scenario 'zombie-owner' does not have; 'kelpie-dst list scenarios --json' shows what each scenario offers",
    ],
    [
      'an unknown knob',
      { ...drawn, knobs: { leaseMicro: 1 } },
      "the case sets knob 'leaseMicro', which scenario 'kelpie-cluster' does not have; did you mean 'leaseMicros'?",
    ],
    ['a knob above its range', { ...drawn, knobs: { hops: 99 } }, "the case sets knob 'hops' to 99, and it must be an integer from 1 to 3"],
    [
      'a knob that is no integer',
      { ...drawn, knobs: { hops: 1.5 } },
      "the case sets knob 'hops' to 1.5, and it must be an integer from 1 to 3",
    ],
    [
      'an unknown buggify point',
      { ...drawn, choices: { 'commit/wai': 4 } },
      "the case enables buggify point 'commit/wai', which scenario 'kelpie-cluster' does not have; did you mean 'commit/wait' or 'commit/late'?",
    ],
    [
      'an operation on an unknown server',
      withOperation({ node: 'n9' }),
      'workload.operations.0.node must be a server of the case (n1, n2), not "n9"',
    ],
    ['an operation of an unknown client', withOperation({ client: 9 }), 'workload.operations.0.client must be one of the 2 clients'],
    ['a negative number', withOperation({ times: -1 }), 'workload.operations.0.times must be an integer from 0 to 40, not -1'],
    [
      'a number far beyond those of the scenario',
      withOperation({ copies: 1e9 }),
      'workload.operations.0.copies must be an integer from 0 to 30',
    ],
    ['a number as text', withOperation({ times: '1' }), 'workload.operations.0.times must be a number, not a string'],
    ['an unknown operation', withOperation({ kind: 'putt' }), 'workload.operations.0.kind must be one of put, read, not "putt"'],
    ['a missing field', withOperation({ times: undefined }), 'workload.operations.0.times'],
    ['a fault on an unknown server', withParams({ nodes: ['n1', 'n9'] }), 'faults.0.params.nodes.1 must be one of n1, n2'],
    ['no server', { ...drawn, workload: { ...drawn.workload, nodes: 0 } }, 'workload.nodes must be at least 1, not 0'],
    [
      'an unknown part',
      { ...drawn, workload: { ...drawn.workload, ledgers: ['l9'] } },
      'workload.ledgers.0 must be one of l1, l2, l3, not "l9"',
    ],
    ['a name that every object has', { ...drawn, choices: { constructor: 4 } }, "buggify point 'constructor', which scenario"],
  ])('with %s is rejected with the reason', (_, run, message) => {
    expect(() => checkCase(run, catalogue)).toThrow(message);
  });
});
