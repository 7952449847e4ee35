import { expect, it } from 'vitest';
import type { SeedResult } from '../../campaigns/storm/seed-result.js';
import { CrossCheckSample } from './sample.js';

function chosen(results: readonly Partial<SeedResult>[]): readonly (readonly [number, readonly string[]])[] {
  const sample = new CrossCheckSample();
  for (const result of results) sample.add({ verdict: 'pass', fired: ['crash/kill'], ...result } as SeedResult);
  return sample.chosen().map(({ candidate, modules }) => [candidate.position, modules]);
}

/** So many specs that each gets one run. */
const OTHERS = { position: 99, specSteps: Object.fromEntries([...'cdefghijk'].map((name) => [name, 1])) };

it('takes for each spec the passing run with faults that has the most steps, in any order', () => {
  const results: Partial<SeedResult>[] = [
    { position: 0, specSteps: { a: 10, b: 3_000 } },
    { position: 1, specSteps: { a: 900 }, fired: [] },
    { position: 2, specSteps: { a: 800 }, verdict: 'violation' },
    { position: 3, specSteps: { a: 500, b: 2_000 } },
    { position: 4, specSteps: { a: 5_000 } },
    OTHERS,
  ];
  expect(chosen(results)[0]).toEqual([3, ['a', 'b']]);
  expect(chosen(results)).toHaveLength(2);
  expect(chosen(results.toReversed())).toEqual(chosen(results));
});

it('takes more runs where there are few specs', () => {
  expect(chosen(Array.from({ length: 100 }, (_, position) => ({ position, specSteps: { a: position + 1 } })))).toHaveLength(16);
});
