import { expect, test } from 'vitest';
import { failingGapsOf } from '../../../reports/storm-report.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { coverageRule } from './coverage-rule.js';

const PLAN = { scenarios: ['a', 'b'], mix: [1, 9], profile: 'swarm', bug: null, from: 0, seeds: 1_000, shard: { index: 1, of: 1 } };
const usualCoverage = { runs: 2_000, goals: { common: 50, rare: 40 }, faults: { 'disk/often': 300, 'disk/seldom': 2 } };

function gapsOf({ runs = [100, 900], reached = [], fired = [], plan = PLAN, parts = { scenarios: [], usualCoverage } }) {
  return failingGapsOf({ coverage: coverageRule(plan, parts, { runs, reached: new Set(reached), fired: new Set(fired) }) });
}

test('where seeds choose their scenarios, only a gap that chance cannot explain fails the storm', () => {
  expect(gapsOf({})).toEqual(['never fired: disk/often', 'never reached: common']);
  expect(gapsOf({ reached: ['common'], fired: ['disk/often'] })).toEqual([]);
});

test('a larger storm must reach rarer goals', () => {
  expect(gapsOf({ runs: [200, 1_800], reached: ['common'], fired: ['disk/often'] })).toEqual(['never reached: rare']);
});

test.each([
  ['fewer than 1000 seeds', { runs: [100, 899] }],
  ['a known bug', { plan: { ...PLAN, bug: 'racy-claim' } }],
  ['other faults', { plan: { ...PLAN, profile: 'calm' } }],
  ['many guided runs', { plan: { ...PLAN, guided: 50 } }],
  ['no figures for its version', { parts: { scenarios: [] } }],
])('no gap fails a storm with %s', (_, storm) => {
  expect(gapsOf(storm)).toEqual([]);
});

test("the figures of Kelpie have every goal; 'npm run generate -- coverage' measures them again", () => {
  const goals = new Set(catalogue.scenarios.flatMap(({ sometimes = {} }) => Object.keys(sometimes)));
  expect(new Set(Object.keys(catalogue.usualCoverage.goals))).toEqual(goals);
  expect(Object.keys(catalogue.usualCoverage.faults).filter((id) => !catalogue.faults.some((fault) => fault.id === id))).toEqual([]);
});
