import { expect, test } from 'vitest';
import type { StormReport } from '../storm-report.js';
import { stormPage, type StormPageInput } from './storm-page.js';

const setting = { variables: {}, withheld: [], directory: '', isPowerShell: false };
const pageOf = (storm: StormReport, pages: StormPageInput['pages'] = []) =>
  stormPage({ storm, pages, setting, assets: { style: '', script: '' } });

const storm: StormReport = {
  scenarios: [{ id: 'bank', seeds: 100, failed: 2 }],
  profile: 'swarm',
  bug: null,
  from: 0,
  shard: { index: 1, of: 1 },
  seeds: 100,
  notRun: 7,
  stopped: 'budget',
  passed: 98,
  failed: 2,
  failures: ['conservation: <b>5</b> lost', 'hang'].map((signature) => ({
    scenario: 'bank',
    signature,
    verdict: 'violation',
    count: 1,
    seeds: [3],
    smallest: { seed: 3, events: 12, traceHash: '0' },
    reproduce: 'npx kelpie-dst run --seed 3',
  })),
  faults: [{ id: 'network/loss', seedsDrawn: 20, seedsFired: 19 }],
  inert: [],
  withoutEffect: ['network/loss'],
  determinismChecks: { checked: 0, differed: 0 },
  sometimes: { 'lease expired': 3 },
  neverReached: [],
  coverage: { decides: false, rule: 'the rule' },
  spec: {},
  newBehaviourEstimate: { probability: 0.25, singletons: 1, behaviours: 4, runs: 100, kinds: {} },
  discoveries: { goals: [{ runs: 40, behaviours: 1 }], failures: [] },
  wallMs: 1,
  seedsPerSecond: 1,
};

test('a storm links the pages of its failures, and gives no chance for further seeds', () => {
  const html = pageOf(storm, [{ address: 'failures/01-a b.html', isShrunk: true, commands: { ...setting, path: 'a.html' } }, undefined]);
  expect(html).toContain('2 kinds of failure in 100 runs.');
  expect(html).toContain('7 runs not done');
  expect(html).toContain(
    '<h3>conservation: &lt;b&gt;5&lt;/b&gt; lost</h3><a href="failures/01-a%20b.html">Open the shrunk case of seed 3</a>',
  );
  expect(html).toContain('<h3>hang</h3></header>');
  expect(html).not.toContain('25.0 %');
  expect(html).toContain('changed no run');
  expect(html).not.toMatch(/style="/);
});

test('a storm shows its caveats', () => {
  const caveats = [{ id: 'one-session', text: 'the database had <one> session', runs: 3 }];
  expect(pageOf({ ...storm, caveats })).toContain('Caveat in 3 runs: the database had &lt;one&gt; session');
});

test('a storm begins with its failures, its totals and what ran, and keeps numbers whole', () => {
  const html = pageOf({ ...storm, seeds: 1_000, sometimes: { often: 900, never: 0 } });
  const order = [
    'Failures,',
    '<h2>Totals',
    '<h2>What ran',
    'What was checked least',
    '>often<',
    '1 goal that no run reached</summary>',
  ].map((part) => html.indexOf(part));
  expect(order).toEqual(order.filter((at) => at > 0).toSorted((a, b) => a - b));
  expect(html.slice(0, html.indexOf('</header>'))).not.toContain('bank');
  expect(html).toContain('900 of 1\u00a0000');
  expect(html.slice(html.indexOf('<body>'))).not.toContain('1 000');
});

test('a storm in which no fault fired says so', () => {
  expect(pageOf({ ...storm, faults: [{ id: 'crash/kill', seedsDrawn: 2, seedsFired: 0 }], inert: [] })).toContain('No fault fired.');
});

test('a violated invariant names a seed that violates it, and a small model is called so', () => {
  const [example, violatedBy] = [0, 7].map((seed) => ({ scenario: 'bank', seed }));
  const invariants = [{ id: 'total', runsExercised: 9, runsViolated: 1, example, violatedBy }];
  const html = pageOf({ ...storm, checks: { runs: 9, invariants, specs: [{ module: 'Wal', steps: 5, runs: 1, realValues: 'never' }] } });
  expect(html).toMatch(/violated in 1 run.*<td>seed 7/);
  expect(html).toContain('checked against a small model of this TLA+ spec');
});
