import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { catalogue } from '../../scenarios/deployed/built-in-catalogue.js';
import { drawAsked } from './asked-case.js';
import { openProject } from './project.js';
import { seedAfter } from './seed.js';
import { seedCase } from '../commands/seed-case.js';
import { availableMix, mixOf, scenarioOfSeed } from './seed-scenario.js';

const mix = mixOf(catalogue);
const total = mix.weights.reduce((sum, weight) => sum + weight, 0);

test('any 1000 consecutive seeds give every scenario its share', () => {
  const commit = fc.stringMatching(/^[0-9a-f]{40}$/);
  fc.assert(
    fc.property(
      fc.oneof(
        fc.maxSafeNat().map((seed) => Math.max(0, seed - 1_000)),
        commit,
      ),
      (from) => {
        const chosen = Array.from({ length: 1_000 }, (_, nth) => scenarioOfSeed(seedAfter(from, nth), mix));
        for (const [at, id] of mix.scenarios.entries()) {
          const runs = chosen.filter((one) => one === id).length;
          expect(runs).toBeGreaterThan(0);
          expect(Math.abs(runs - (1_000 * mix.weights[at]) / total)).toBeLessThan(4);
        }
      },
    ),
    { numRuns: 30, seed: 1 },
  );
});

test('seed 42 of the README runs a whole cluster, and every weight belongs to a scenario', () => {
  expect(scenarioOfSeed(42, mix)).toBe('kelpie-cluster');
  expect([...catalogue.shares.keys()].filter((id) => !mix.scenarios.includes(id))).toEqual([]);
});

test('the order of the catalogue changes no choice', () => {
  expect(mixOf({ ...catalogue, scenarios: catalogue.scenarios.toReversed() })).toEqual(mix);
});

test('a scenario that is not installed gives its seeds to another one, and moves no other seed', () => {
  const lean = availableMix({ ...catalogue, whyUnavailable: (id) => (id === 'kelpie-node' ? 'no fastify' : undefined) }, 'kelpie-cluster');
  const pairs = Array.from({ length: 1_000 }, (_, seed) => [scenarioOfSeed(seed, mix), scenarioOfSeed(seed, lean)]);
  expect(new Set(pairs.filter(([whole, without]) => whole !== without).map(String))).toEqual(new Set(['kelpie-node,kelpie-cluster']));
  expect(availableMix(catalogue, 'kelpie-cluster')).toEqual(mix);
});

describe('without a named scenario', async () => {
  const project = await openProject('built-in');
  const seeds = Array.from({ length: 60 }, (_, seed) => seed);
  const asked = (seed, options = {}) => drawAsked({ seed, options }, project);

  test('run, replay and shrink draw the same case, which a known bug does not change', () => {
    for (const seed of seeds) {
      expect(asked(seed).scenario).toBe(scenarioOfSeed(seed, mix));
      expect(seedCase(String(seed), { bug: 'racy-claim' }, project)).toEqual({ ...asked(seed), bug: 'racy-claim' });
    }
  });

  test('a named fault keeps the scenario of the seed if that can have it, and else takes the cluster', () => {
    const scenarios = seeds.map((seed) => [asked(seed).scenario, asked(seed, { only: ['disk/read-fail'] }).scenario]);
    const moved = scenarios.filter(([own, withFault]) => own !== withFault);
    expect(new Set(moved.map(([, withFault]) => withFault))).toEqual(new Set(['kelpie-cluster']));
    expect(scenarios.some(([own, withFault]) => own === withFault && own !== 'kelpie-cluster')).toBe(true);
  });

  test('a printed command names the scenario only if its seed would choose another', () => {
    expect(project.flagsOf('kelpie-cluster', 42)).toEqual([]);
    expect(project.flagsOf('wal-model', 42)).toEqual(['--scenario', 'wal-model']);
  });
});
