/** Races of tasks that meet within a few microtasks, found by workloads that take no care to make tasks meet. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { draw } from '../../runner/cases/draw.js';
import { randomOf } from '../sim/random.js';
import { simulate } from '../sim/simulate.js';
import { repeatingRandom } from './repeating-random.js';
import type { SimulationProgram } from './sim.js';
import { simulation } from './simulation.js';

const SEEDS = 200;

async function firstFailure(program: SimulationProgram): Promise<string | undefined> {
  const scenario = simulation('naive', program);
  for (let seed = 0; seed < SEEDS; seed++) {
    const { run } = await simulate(draw(seed, scenario, { faults: [] }), { scenario, faults: [] });
    if (run.verdict !== 'pass') return run.violations[0]?.seen ?? run.reason;
  }
  return undefined;
}

test('two tasks that both check before either acts are found, though their moments are spread over a second', async () => {
  const failure = await firstFailure(async (sim) => {
    let connections = 0;
    const user = async (): Promise<void> => {
      await sim.sleep(sim.random.int(1_000));
      if (connections > 0) return;
      await Promise.resolve();
      connections++;
      sim.assert(connections === 1, `${connections} connections were opened`);
    };
    await Promise.all([user(), user(), user()]);
  });
  expect(failure).toBe('2 connections were opened');
});

test('a sleep ends at its exact time', async () => {
  const failure = await firstFailure(async (sim) => {
    const sleeper = async (): Promise<void> => {
      const [begun, ms] = [sim.now(), sim.random.int(50)];
      await sim.sleep(ms);
      sim.assert(sim.now() === begun + ms, `a sleep of ${ms} ms took ${sim.now() - begun} ms`);
    };
    for (let round = 0; round < 5; round++) await Promise.all([sleeper(), sleeper(), sleeper()]);
  });
  expect(failure).toBeUndefined();
});

describe('random numbers that repeat', () => {
  test('stay within their bounds', () => {
    fc.assert(
      fc.property(fc.nat(), fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 20 }), (seed, bounds) => {
        const random = repeatingRandom(randomOf(seed));
        for (const bound of bounds) {
          expect(random.int(bound)).toBeLessThan(bound);
          expect(random.between(bound, bound + 5) - bound).toBeLessThan(6);
        }
      }),
    );
    expect(() => repeatingRandom(randomOf(1)).between(3, 2)).toThrow('random range [3, 2] is empty');
  });

  test('repeat in some runs, and not in others', () => {
    const distinct = distinctBelow(100_000);
    expect(Math.max(...distinct)).toBe(20);
    expect(Math.min(...distinct)).toBeLessThan(12);
  });

  test('never repeat where they are ids', () => expect(Math.min(...distinctBelow(2 ** 40))).toBe(20));
});

/** For each of 50 seeds, how many of 20 numbers are different. */
function distinctBelow(bound: number): readonly number[] {
  return Array.from({ length: 50 }, (_, seed) => {
    const random = repeatingRandom(randomOf(seed));
    return new Set(Array.from({ length: 20 }, () => random.int(bound))).size;
  });
}
