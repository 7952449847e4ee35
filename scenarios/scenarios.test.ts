/**
 * The contract of the catalogue, checked for every scenario: its cases are valid, its runs repeat, and the faults that it offers can fire.
 * The storm of CI shows that its seeds pass and reach their usual goals.
 */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import type { Case, Run } from '../src/core/run.js';
import type { Capability } from '../src/core/seams.js';
import { fullUnless } from '../src/fixtures/effort.js';
import { simulate } from '../src/sim/simulate.js';
import { canonical } from '../src/core/trace.js';
import { scenarios } from './index.js';
import { type Scenario, serverIds } from '../src/core/scenario.js';

const SEEDS_MAX = 12;
const SEEDS_DRAWN = 20;
const SEEDS_OF_CAPABILITY_MAX = 6;
const TIMEOUT_MS = 120_000;

const seeds = (count: number): number[] => Array.from({ length: count }, (_, seed) => seed);
const runOf = async (run: Case, scenario: Scenario): Promise<Run> => (await simulate(run, { scenario, faults })).run;
const drawn = (seed: number, scenario: Scenario): Case => draw(seed, scenario, { faults });

describe.each(scenarios.map((scenario) => [scenario.id, scenario] as const))('%s', (id, scenario) => {
  const sampled = { tags: fullUnless(id === 'actor-lifecycle'), timeout: TIMEOUT_MS };

  it('draws equal plain data for equal seeds, with unique operations', sampled, () => {
    const cases = seeds(SEEDS_DRAWN).map((seed) => drawn(seed, scenario));
    for (const [seed, one] of cases.entries()) {
      expect(drawn(seed, scenario)).toEqual(one);
      expect(JSON.parse(canonical(one))).toEqual(one);
      const { operations, clients } = one.workload;
      expect(operations.length).toBeGreaterThan(0);
      // A generated request has an idempotency key instead of an id, and repeats it on purpose.
      const ids = operations.filter((operation) => !('request' in operation)).map(({ op }) => op);
      expect(new Set(ids).size).toBe(ids.length);
      for (const { client, atMicros } of operations) {
        expect(client >= 1 && client <= clients && atMicros >= 0 && atMicros < one.chaosMicros * (one.rounds ?? 1)).toBe(true);
      }
      expect(scenario.budget(one.workload, one.chaosMicros)).toMatchObject({
        nodes: serverIds(one.workload),
        chaosMicros: one.chaosMicros,
      });
    }
    expect(new Set(cases.map((one) => canonical(one.workload))).size).toBe(SEEDS_DRAWN);
  });

  it('repeats its first seed, and judges every invariant within a few', sampled, async () => {
    let unjudged = scenario.invariants.map((invariant) => invariant.id);
    for (let seed = 0; seed === 0 || (unjudged.length > 0 && seed < SEEDS_MAX); seed++) {
      const { verdict, reason, violations, pending, traceHash, judgements } = await runOf(drawn(seed, scenario), scenario);
      expect({ seed, verdict, reason, violations, pending }).toEqual({ seed, verdict: 'pass', violations: [], pending: [] });
      if (seed === 0) expect((await runOf(drawn(seed, scenario), scenario)).traceHash).toBe(traceHash);
      unjudged = unjudged.filter((one) => judgements[one] !== 'holds');
    }
    expect(unjudged).toEqual([]);
  });

  it('offers only capabilities for which a fault can fire', sampled, async () => {
    const missing: Capability[] = [];
    for (const capability of scenario.offers) if (!(await canFire(scenario, capability))) missing.push(capability);
    expect(missing).toEqual([]);
  });
});

/** Whether a fault that needs the capability fires within a few seeds that draw only such faults. */
async function canFire(scenario: Scenario, capability: Capability): Promise<boolean> {
  for (const seed of seeds(SEEDS_OF_CAPABILITY_MAX)) {
    const { workload, chaosMicros, rounds = 0 } = drawn(seed, scenario);
    const budgets = [undefined, ...seeds(rounds).map((nth) => nth + 1)].map((round) => scenario.budget(workload, chaosMicros, round));
    const only = faults.filter(
      ({ needs, allowed, beyondBudget, scripted }) =>
        scripted !== true &&
        needs.includes(capability) &&
        needs.every((need) => scenario.offers.includes(need)) &&
        beyondBudget !== true &&
        budgets.every((budget) => allowed?.(budget) !== false),
    );
    const run = await runOf(draw(seed, scenario, { faults, only: only.map(({ id }) => id) }), scenario);
    expect({ seed, verdict: run.verdict, violations: run.violations }).toEqual({ seed, verdict: 'pass', violations: [] });
    if (run.faults.some(({ fired }) => fired > 0)) return true;
  }
  return false;
}

it('the scenarios have at least thirty coverage goals', () => {
  expect(new Set(scenarios.flatMap(({ sometimes }) => Object.keys(sometimes ?? {}))).size).toBeGreaterThanOrEqual(30);
});
