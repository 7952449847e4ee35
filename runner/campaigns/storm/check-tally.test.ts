import { expect, it } from 'vitest';
import { checksSection } from '../../../reports/page/storm-checks-section.js';
import { stormInvariantsText, stormStepsText } from '../../../reports/storm-checks.js';
import type { StormChecks } from '../../../reports/storm-report.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { CheckTally } from './check-tally.js';
import type { SeedResult } from './seed-result.js';

const SCENARIO = {
  id: 'lock',
  invariants: [{ id: 'mutex', spec: 'Lock!Mutex', statement: 'One <b>holder</b>.' }, { id: 'fair' }],
} as unknown as Scenario;
const CATALOGUE = { mappings: [{ module: 'Audit' }, { module: 'Lock', rank: 1 }] } as unknown as Catalogue;

function checksOf(results: readonly Partial<SeedResult>[]): StormChecks | undefined {
  const tally = new CheckTally();
  for (const result of results) tally.add({ scenario: 'lock', seed: result.position, invariant: null, ...result } as SeedResult);
  return tally.figures([SCENARIO], CATALOGUE).checks;
}

const RESULTS = [
  { position: 0, exercised: [], undecided: ['ready'] },
  { position: 1, exercised: ['mutex'], specSteps: { Lock: 5 } },
  { position: 2, exercised: ['mutex', 'assert'], invariant: 'assert', specSteps: { Lock: 2 } },
];

it('counts the runs that exercised each invariant, in any order', () => {
  const checks = checksOf(RESULTS) as StormChecks;
  expect(checks.invariants.map(({ id, runsExercised, example }) => [id, runsExercised, example?.seed])).toEqual([
    ['assert', 1, 2],
    ['fair', 0, undefined],
    ['mutex', 2, 1],
    ['ready', 0, undefined],
  ]);
  expect(stormInvariantsText(checks)).toBe('1 holds, 1 violated, 2 had nothing to check in any run');
  expect(stormStepsText(checks)).toBe('7 checked against a small model of Lock');
  expect(checksOf(RESULTS.toReversed())).toEqual(checks);
});

it('says nothing about the results of earlier versions', () => {
  expect(checksOf([{ position: 0 }])).toBeUndefined();
  expect(checksOf([{ position: 3 }, ...RESULTS])?.runs).toBe(3);
});

it('lists them on the page, as text', () => {
  const markup = checksSection(checksOf(RESULTS) as StormChecks, false);
  expect(markup).toMatch(
    /<b>Lock<.*mutex.*One &lt;b&gt;holder.*holds.*2 of 3.*violated in 1 run.*that no run exercised<.*fair.*nothing to check.*1 group that no run exercised<.*<b>Audit</,
  );
});

it('counts each invariant that a run has violated, and not only the first', () => {
  const checks = checksOf([{ position: 0, exercised: ['mutex', 'fair'], invariant: 'mutex', alsoViolated: ['fair'] }]) as StormChecks;
  expect(stormInvariantsText(checks)).toContain('2 violated');
});
