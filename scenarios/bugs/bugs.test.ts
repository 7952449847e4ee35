/**
 * Every known bug still fits the runtime and names the check that catches it. `npm run check -- bugs` searches all of them in the
 * storm of CI.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync } from 'oxc-parser';
import { describe, expect, it } from 'vitest';
import { faults } from '../../faults/index.js';
import { invariants } from '../../invariants/index.js';
import { find } from '../../runner/cases/catalogue.js';
import { draw } from '../../runner/cases/draw.js';
import { readSpecs } from '../../runner/tla/model-checkers/spec-catalogue.js';
import { scaled } from '../../src/fixtures/effort.js';
import { idsOf } from '../../src/core/invariant.js';
import { VERDICTS } from '../../src/core/run.js';
import { simulate } from '../../src/sim/simulate.js';
import { scenarios } from '../index.js';
import { bugs } from './index.js';
import { editedSources } from '../../runner/cases/edits/edited-source.js';
import { loadEditedBuiltIn } from '../../runner/cases/built-in.js';
import { editedBundle } from '../../runner/cases/edits/edited-bundle.js';
import { SHARED_MODULES } from '../deployed/edited-kelpie.js';

const REPAIRED_SEEDS = scaled(15);
const MAIN_SPECS = ['KelpieWAL', 'KelpieActorState', 'KelpieSingleActivation'];

const specs = readSpecs();
const mirrorOf = (module: string, operator: string | undefined): string | undefined =>
  invariants.find(({ spec }) => spec === `${module}!${operator}`)?.id;

it('a bundle has no copy of the simulator or its core', { tags: 'slow' }, async () => {
  const { inputs } = await editedBundle({ entry: 'scenarios/runnable.ts', edits: [], shared: [...SHARED_MODULES.keys()] });
  const copied = inputs.filter((path) => /^src\/(?:core|sim)\//.test(path));
  expect(copied, 'add those that Kelpie imports to SHARED_MODULES').toEqual([]);
});

it('every file of bugs is registered, and no id is there twice', async () => {
  const files = readdirSync(import.meta.dirname).filter((name) => !['bug.ts', 'bugs.test.ts', 'index.ts'].includes(name));
  const modules: Record<string, typeof bugs>[] = await Promise.all(files.map((name) => import(join(import.meta.dirname, name))));
  const ids = modules.flatMap((module) => Object.values(module).flat()).map(({ id }) => id);
  expect(bugs.map(({ id }) => id)).toEqual(ids.toSorted());
  expect(new Set(ids).size).toBe(ids.length);
});

describe.each(bugs.map((bug) => [bug.id, bug] as const))('%s', (_, bug) => {
  it('has edits that still fit the runtime, and compile', () => {
    expect(bug.edits).not.toEqual([]);
    for (const edits of [bug.edits, bug.repaired ?? []]) {
      for (const [path, source] of editedSources(edits)) {
        expect(parseSync(path, source, { showSemanticErrors: true }).errors.map(({ message }) => message)).toEqual([]);
      }
    }
  });

  it('names an invariant or a verdict, and scenarios that have that check', () => {
    const isVerdict = VERDICTS.some((verdict) => verdict === bug.violates);
    expect(['liveness', 'hang', 'crash', ...invariants.flatMap(idsOf)]).toContain(bug.violates);
    for (const id of bug.scenarios ?? []) {
      const checks = find('scenario', scenarios, id).invariants.flatMap(idsOf);
      if (!isVerdict) expect(checks).toContain(bug.violates);
    }
  });
});

it.each(bugs.flatMap(({ id, spec, violates }) => (spec === undefined ? [] : [[id, spec, violates] as const])))(
  '%s names the invariant that mirrors the operator which its configuration violates',
  (_, { module, config }, violates) => {
    const variant = specs.find((spec) => spec.module === module)?.bugs.find((one) => one.variant === config);
    expect(violates).toBe(mirrorOf(module, variant?.parsed.expects));
  },
);

const mainOperators = MAIN_SPECS.flatMap((module) =>
  (specs.find((spec) => spec.module === module)?.good.parsed.invariants ?? [])
    .filter((operator) => operator !== 'TypeOK')
    .map((operator) => [module, operator] as const),
);

it('the main specs have their invariants', () => {
  expect(mainOperators).toHaveLength(17);
});

it.each(mainOperators)('a bug violates the invariant that mirrors %s!%s', (module, operator) => {
  const mirror = mirrorOf(module, operator);
  expect(bugs.filter(({ violates, spec }) => violates === mirror && (spec?.module ?? module) === module)).not.toEqual([]);
});

for (const { id, repaired, scenarios: own = [] } of bugs) {
  if (repaired === undefined) continue;
  it(`the code of ${id} passes without its defect`, { tags: 'slow' }, async () => {
    const edited = await loadEditedBuiltIn(repaired);
    for (const scenario of [...own, 'kelpie-cluster'].map((name) => find('scenario', edited.scenarios, name))) {
      for (let seed = 1; seed <= REPAIRED_SEEDS; seed++) {
        const { verdict, violations } = (await simulate(draw(seed, scenario, { faults }), { scenario, faults })).run;
        expect({ scenario: scenario.id, seed, verdict, violations }).toMatchObject({ verdict: 'pass', violations: [] });
      }
    }
  });
}
