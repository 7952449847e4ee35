/** Checks what a report of `run` says about its faults, by running the command of each statement. */
// @module-tag slow
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'store.sim.js': `import { workload } from 'kelpie-dst';
    const nodes = ['a', 'b', 'c'];
    const options = { guarantee: 'set', staleReads: true, withinMs: 10_000, withoutEffects: ['kill', 'shutdown'] };
    export default workload('no member is lost', options, (sim) => {
      for (const node of nodes)
        sim.host(node, (host) => {
          const members = new Set();
          host.handle(({ add, isCopy }) => {
            if (add === undefined) return [...members];
            members.add(add);
            for (const peer of isCopy ? [] : nodes) if (peer !== node) host.request(peer, { add, isCopy: true }).catch(() => {});
            return null;
          });
        });
      return { nodes, add: (add, { host, node }) => host.request(node, { add }), read: ({ host, node }) => host.request(node, {}) };
    });`,
});
afterAll(() => project.remove());

const json = (command: string) => JSON.parse(project.shell(`${command} --json >out.json 2>/dev/null; cat out.json`).output);
const wordsOf = ({ violations: [first], reason }) =>
  first === undefined ? reason?.split('\n')[0] : [first.invariant, first.expected, first.seen].join();

function failingSeed(storm: string): string {
  const [group] = json(`${storm} --fail-fast --reruns 0 --workers 1`).failures;
  expect(group, `${storm} finds a failure`).toBeDefined();
  return group.reproduce;
}

/** @param shown a run of the report, and `replay` its command */
function checkStatements(shown, replay: string): void {
  const { neededFaults, failsWithoutFaults } = shown.explained;
  const without = (labels: readonly string[]) => json([replay, ...labels.map((label) => `--without-fault '${label}'`)].join(' '));
  const all = shown.case.faults.map(({ label }) => label);
  const isKept = ({ outcome }): boolean => outcome === 'reproduced' || outcome === 'drifted';
  for (const { label, result } of neededFaults?.trials ?? []) {
    const again = without([label]);
    const same = wordsOf(again) === wordsOf(shown) ? 'fails the same' : 'fails alike';
    expect({ label, result }).toEqual({
      label,
      result: isKept(again) ? same : { gone: 'passes', changed: 'fails differently' }[again.outcome],
    });
    if (isKept(again) || again.verdict === 'pass') expect(neededFaults.labels.includes(label)).toBe(!isKept(again));
  }
  if (neededFaults?.areEnough === true)
    expect(wordsOf(without(all.filter((label) => !neededFaults.labels.includes(label))))).toBe(wordsOf(shown));
  if (failsWithoutFaults !== undefined && all.length > 0) expect(isKept(without(all))).toBe(failsWithoutFaults);
}

/** @param variables what its commands need */
function checkReport(run: string, variables = '') {
  const report = json(`${variables} ${run}`);
  const { smaller } = report;
  expect(report.verdict).not.toBe('pass');
  checkStatements(report, `${variables} ${report.reproduce.replace(' run ', ' replay ').replace('--seed ', '')}`);
  if (smaller === undefined) return report;
  expect(json(`${variables} ${smaller.reproduce}`)).toMatchObject({ outcome: 'reproduced', traceHash: smaller.traceHash });
  checkStatements(smaller, `${variables} ${smaller.reproduce}`);
  return report;
}

describe('the report of a workload', () => {
  let run: string;
  let report;
  beforeAll(() => {
    run = failingSeed('kelpie-dst storm --scenario ./store.sim.js --seeds 40');
    report = checkReport(run);
  });

  test("describes a smaller run, and keeps the seed's verdict and hash", () => {
    const { smaller, traceHash, violations } = report;
    expect(json(`${run} --no-explain`)).toMatchObject({ traceHash, violations });
    expect(smaller.to.operations).toBeLessThan(smaller.from.operations / 4);
    expect(smaller.explained.neededFaults.labels).toHaveLength(smaller.to.faults);
  });

  test('has the same smaller run in its text and on its page', { tags: 'full' }, () => {
    const { smaller } = report;
    const { output } = project.shell(`${run} --html page.html`);
    const [, event, command] = /--debug --at (\d+) to the next command[^]*?\n {2}(npx .*)/.exec(output);
    expect(output).toContain('Below is a smaller run');
    expect(command).toBe(smaller.reproduce);
    expect(smaller.explained.story.lines.map(({ index }) => Math.round(index))).toContain(Number(event));
    expect(json('kelpie-dst replay page.html').traceHash).toBe(smaller.traceHash);
  });

  test("describes the seed's own run if the smaller case cannot be saved", { tags: 'full' }, () => {
    const { code, output } = project.shell(`rm -rf .kelpie-dst; touch .kelpie-dst; ${run} 2>&1; code=$?; rm .kelpie-dst; exit $code`);
    expect([code, output]).toEqual([1, expect.stringMatching(/could not be saved[^]*What led there/)]);
    expect(output).not.toContain('Below is a smaller run');
  });
});

test.each(catalogue.bugs.map(({ id, scenarios }) => [id, scenarios ?? []] as const))(
  'the report of the known bug %s',
  { tags: 'full' },
  (id, scenarios) => {
    checkReport(failingSeed(`kelpie-dst storm --bug ${id} --seeds 2000 ${scenarios.map((one) => `--scenario ${one}`).join(' ')}`));
  },
);

const EXAMPLES = join(import.meta.dirname, '..', '..', '..', 'examples');
/** Those that need no real server. */
const examples = [
  'counter',
  'cache',
  'job-queue',
  'write-ahead-log',
  'lock-service',
  'primary-backup',
  'raft',
  'orders',
  'bookings',
  'meter',
  'tickets',
];

test.each(examples)('the report of the example %s', { tags: 'full' }, (name) => {
  cpSync(EXAMPLES, join(project.directory, 'examples'), { recursive: true });
  checkReport(failingSeed(`BUG=1 kelpie-dst storm --scenario ./examples/${name}/${name}.sim.ts --seeds 500`), 'BUG=1');
});
