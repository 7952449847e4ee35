// @module-tag slow
import { describe, expect, test } from 'vitest';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { readSpecs } from '../model-checkers/spec-catalogue.js';
import { knownBugOf } from './replay.js';
import { searchRun } from './search.js';
import type { Bug } from '../../../src/core/known-bug.js';

const bugOf = (id: string): Bug => {
  const bug = catalogue.bugs.find((one) => one.id === id);
  if (bug === undefined) throw new Error(`there is no bug ${id}`);
  return bug;
};

test('a bug of every module can be replayed', { tags: 'full' }, () => {
  for (const spec of readSpecs()) {
    const bugs = spec.bugs.filter((config) => knownBugOf(catalogue.bugs, spec, config) !== undefined);
    expect(bugs, spec.module).not.toEqual([]);
  }
});

describe('a search', () => {
  const capacity = { module: 'KelpieRegistry', invariant: 'CapacityBounds' };

  test('finds a run with the same violation', async () => {
    const found = await searchRun(bugOf('racy-register'), capacity, { catalogue, seeds: 20 });
    expect(found).toMatchObject({ isSame: true, violation: { spec: 'KelpieRegistry!CapacityBounds' } });
  });

  test('does not call another violation the same', { tags: 'full' }, async () => {
    const others = { ...catalogue, invariants: catalogue.invariants.filter(({ spec }) => spec !== 'KelpieRegistry!CapacityBounds') };
    expect(await searchRun(bugOf('racy-register'), capacity, { catalogue: others, seeds: 20 })).toMatchObject({ isSame: false });
  });

  test('finds nothing without a defect', { tags: 'full' }, async () => {
    const harmless: Bug = { id: 'harmless', summary: 'no bug', scenarios: ['registry-capacity'], edits: [] };
    expect(await searchRun(harmless, capacity, { catalogue, seeds: 1 })).toBeUndefined();
  });
});
