import { describe, expect, test } from 'vitest';
import { catalogue } from '../../../scenarios/deployed/built-in-catalogue.js';
import { mixOf, scenarioOfSeed } from '../../../runner/cases/seed-scenario.js';
import { firedChecks } from './fired-checks.js';
import { PUBLIC_BUGS } from './fixtures/public-bugs.js';
import { editedSources } from '../../../runner/cases/edits/edited-source.js';
import { editsOf } from './defect.js';

/** Those of three default storms, so that a change of the schedule seldom loses a bug by chance. */
const SEEDS = 3_000;
const mix = mixOf(catalogue);
const runs = Array.from({ length: SEEDS }, (_, seed) => [scenarioOfSeed(seed, mix), seed]);

describe.each(PUBLIC_BUGS)('$defect', (bug) => {
  test('fits the runtime and its scenarios', () => {
    expect(() => editedSources(editsOf(bug))).not.toThrow();
    expect(mix.scenarios).toEqual(expect.arrayContaining(bug.scenarios));
  });

  test('is found by default seeds', { tags: 'full', timeout: 1_800_000 }, async () => {
    for (const run of runs.filter(([scenario]) => bug.scenarios.includes(scenario))) {
      if ((await firedChecks(...run, editsOf(bug))).length === 0) continue;
      return expect(await firedChecks(...run), `${run.join(' ')} also fails without the bug`).toEqual([]);
    }
    expect.fail(`${SEEDS} seeds no longer find this bug; restore the rule, fault or workload that it needs`);
  });
});
