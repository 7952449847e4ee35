/**
 * Every known bug replaces existing parts and names the check that catches it. `npm run check -- bugs` searches all of them in the
 * storm of CI.
 */
import { describe, expect, it } from 'vitest';
import { faults } from '../../faults/index.js';
import { invariants } from '../../invariants/index.js';
import { find } from '../../runner/cases/catalogue.js';
import { draw } from '../../runner/cases/draw.js';
import { readSpecs } from '../../runner/spec-checking/model-checkers/spec-catalogue.js';
import { fullUnless, scaled } from '../../src/fixtures/effort.js';
import { correctParts, type KelpieParts } from '../../src/kelpie/parts.js';
import { idsOf } from '../../src/core/invariant.js';
import { type Run, VERDICTS } from '../../src/core/run.js';
import { simulate } from '../../src/sim/simulate.js';
import { kelpieCluster } from '../cluster/kelpie-cluster.js';
import { scenarios } from '../index.js';
import type { Scenario } from '../../src/core/scenario.js';
import { bugs } from './index.js';

const TIMEOUT_MS = 60_000;
const REPAIRED_SEEDS = scaled(15);
const MAIN_SPECS = ['KelpieWAL', 'KelpieActorState', 'KelpieSingleActivation'];

const specs = readSpecs();
const mirrorOf = (module: string, operator: string | undefined): string | undefined =>
  invariants.find(({ spec }) => spec === `${module}!${operator}`)?.id;

async function runOf(seed: number, scenario: Scenario, parts: unknown): Promise<Run> {
  return (await simulate(draw(seed, scenario, { faults }), { scenario, faults, parts })).run;
}

describe.each(bugs.map((bug) => [bug.id, bug] as const))('%s', (_, bug) => {
  it('replaces one or two parts and keeps the others', () => {
    const parts = bug.parts(correctParts) as KelpieParts;
    const names = Object.keys(correctParts) as (keyof KelpieParts)[];
    expect(Object.keys(parts).sort()).toEqual([...names].sort());
    const replaced = names.filter((name) => parts[name] !== correctParts[name]);
    expect(replaced.length).toBeGreaterThan(0);
    expect(replaced.length).toBeLessThanOrEqual(2);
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
  const isQuick = id === 'racy-claim' || id === 'stale-blob-wins';
  it(`the code of ${id} passes without its defect`, { tags: ['slow', ...fullUnless(isQuick)], timeout: 2 * TIMEOUT_MS }, async () => {
    for (const scenario of [...own.map((name) => find('scenario', scenarios, name)), kelpieCluster]) {
      const correct = scenario.parts as KelpieParts;
      for (let seed = 1; seed <= REPAIRED_SEEDS; seed++) {
        const { verdict, violations } = await runOf(seed, scenario, { ...correct, ...repaired(correct) });
        expect({ scenario: scenario.id, seed, verdict, violations }).toMatchObject({ verdict: 'pass', violations: [] });
      }
    }
  });
}
