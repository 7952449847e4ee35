import { expect, test } from 'vitest';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { simulateCase } from '../runs/simulate-case.js';
import { find } from './catalogue.js';
import { draw } from './draw.js';
import { judgedOnlyBy } from './one-check.js';

test.each([
  ['durability', ['durability'], false],
  ['liveness', [], false],
  ['spec-divergence', [], true],
])('%s leaves the invariants %j', (check, left, hasSpecs) => {
  const { scenarios, mappings = [] } = judgedOnlyBy(check, catalogue);
  expect([...new Set(scenarios.flatMap(({ invariants }) => invariants.map(({ id }) => id)))]).toEqual(left);
  expect(mappings.length > 0).toBe(hasSpecs);
});

test.each(['violation', 'a check that a simulation states'])('%s needs all checks', (check) => {
  expect(judgedOnlyBy(check, catalogue)).toBe(catalogue);
});

test('a later violation shows if its check judges alone, or if the run outlasts violations', async () => {
  const run = draw(1, find('scenario', catalogue.scenarios, 'actor-lifecycle'), { faults: catalogue.faults, bug: 'kv-write-through' });
  const violationsOf = async (judges: typeof catalogue, outlastsViolations: boolean) => {
    const simulated = await simulateCase(run, { ...judges, mappings: [] }, { outlastsViolations });
    if (typeof simulated === 'string') throw new Error(simulated);
    return simulated.run.violations;
  };
  expect(await violationsOf(catalogue, false)).toMatchObject([{ invariant: 'buffer-empty-when-idle' }]);
  const all = await violationsOf(catalogue, true);
  const alone = await violationsOf(judgedOnlyBy('no-partial-state', catalogue), false);
  expect(alone).toMatchObject([{ invariant: 'no-partial-state' }]);
  expect(all).toEqual(expect.arrayContaining([...alone]));
  // Only the end of a run decides this one.
  expect(all.map(({ invariant }) => invariant)).toContain('actor-linearizability');
});
