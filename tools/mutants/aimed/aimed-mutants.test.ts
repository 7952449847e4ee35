import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { AIMED_MUTANTS } from './aimed-mutants.js';

test.each(AIMED_MUTANTS)(
  'the mutant for $invariant still fits the runtime and its scenarios',
  ({ invariant, file, original, scenarios }) => {
    const source = readFileSync(new URL(`../../../src/kelpie/${file}`, import.meta.url), 'utf8');
    expect(source.split(original)).toHaveLength(2);
    const judging = catalogue.scenarios.filter(({ invariants }) => invariants.some(({ id }) => id === invariant));
    expect(judging.map(({ id }) => id)).toEqual(expect.arrayContaining(scenarios));
  },
);
