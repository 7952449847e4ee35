import { expect, test } from 'vitest';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { AIMED_MUTANTS } from './aimed-mutants.js';
import { editedSources } from '../../../runner/cases/edits/edited-source.js';
import { editsOf } from './defect.js';

test.each(AIMED_MUTANTS)('the mutant for $invariant still fits the runtime and its scenarios', (mutant) => {
  const { invariant, scenarios } = mutant;
  expect(() => editedSources(editsOf(mutant))).not.toThrow();
  const judging = catalogue.scenarios.filter(({ invariants }) => invariants.some(({ id }) => id === invariant));
  expect(judging.map(({ id }) => id)).toEqual(expect.arrayContaining(scenarios));
});
