/**
 * Every known bug replaces existing parts and names an existing spec. Three bugs that show within few seeds are also searched here, in the
 * default scenario. `npm run bugs:gate` searches all bugs in the storm of CI.
 */
import { describe, expect, it } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { readSpecs } from '../../runner/spec-checking/model-checkers/spec-catalogue.js';
import { scaled } from '../../src/fixtures/effort.js';
import { correctParts, type KelpieParts } from '../../src/kelpie/parts.js';
import type { Run } from '../../src/core/run.js';
import { simulate } from '../../src/sim/simulate.js';
import { kelpieCluster } from '../kelpie-cluster.js';
import { bugs, type KnownBug } from './index.js';

const SEEDS = 100;
const CLEAN_SEEDS = scaled(15);
const TIMEOUT_MS = 60_000;
/** One bug each of keys, state and claims. */
const QUICKLY_FOUND = ['kv-write-through', 'state-only-commit', 'racy-claim'];

async function runOf(seed: number, bug?: KnownBug): Promise<Run> {
  const drawn = draw(seed, kelpieCluster, { faults, ...(bug === undefined ? {} : { bug: bug.id }) });
  const parts = bug === undefined ? {} : { parts: bug.parts(kelpieCluster.parts) as KelpieParts };
  return (await simulate(drawn, { scenario: kelpieCluster, faults, ...parts })).run;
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
});

it('every spec that a bug names has the configuration with that bug', () => {
  const configs = readSpecs().flatMap(({ module, bugs: variants }) => variants.map(({ variant }) => `${module}/${variant}`));
  for (const { id, spec } of bugs) {
    if (spec !== undefined)
      expect({ id, configs }).toEqual({ id, configs: expect.arrayContaining([`${spec.module}/${spec.config}`]) as string[] });
  }
});

describe.each(QUICKLY_FOUND)('%s', (id) => {
  it(`violates an invariant within ${SEEDS} seeds`, { tags: 'slow', timeout: TIMEOUT_MS }, async () => {
    const bug = bugs.find((one) => one.id === id);
    if (bug === undefined) throw new Error(`there is no bug ${id}`);
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { verdict, violations, reason } = await runOf(seed, bug);
      if (verdict === 'pass') continue;
      expect({ seed, verdict, reason }).toMatchObject({ seed, verdict: 'violation' });
      expect(violations[0]?.expected).toBeTruthy();
      return;
    }
    expect.fail(`${bug.id} was not found in ${SEEDS} seeds`);
  });
});

it(
  `the correct parts pass ${CLEAN_SEEDS} seeds reproducibly`,
  async () => {
    for (let seed = 1; seed <= CLEAN_SEEDS; seed++) {
      const { verdict, reason, violations, pending, traceHash } = await runOf(seed);
      expect({ seed, verdict, reason, violations, pending }).toEqual({ seed, verdict: 'pass', violations: [], pending: [] });
      expect((await runOf(seed)).traceHash).toBe(traceHash);
    }
  },
  TIMEOUT_MS,
);
