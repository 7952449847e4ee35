/** Which runs are repeated to find the effect of a fault. */
import { describe, expect, test } from 'vitest';
import type { Case } from '../../../src/core/run.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { draw } from '../../cases/draw.js';
import type { Plan } from './plan.js';
import { potencies, RUNS_WITHOUT_FAULT_MAX } from './fault-effects.js';

const plan: Plan = { scenarios: ['kelpie-cluster'], profile: 'swarm', bug: null, from: 0, seeds: 100, shard: { index: 1, of: 1 } };

/** A pool that records its calls. */
function poolOf(differs: boolean) {
  const asked: string[] = [];
  const pool = {
    trail(run: Case, _variation: unknown, follows?: Int32Array) {
      asked.push(`${follows === undefined ? 'complete' : 'disabled'} ${run.seed}`);
      return Promise.resolve(Int32Array.of(follows !== undefined && differs ? 2 : 1));
    },
  };
  return { asked, pool };
}

const runsAt = (...positions: readonly number[]) => positions.map((position) => ({ position, events: 1_000 }));

/** Faults that each of these seeds draws. */
function drawnBy(...seeds: readonly number[]): readonly string[] {
  const drawn = seeds.map((seed) => {
    const scenario = catalogue.scenarios.find(({ id }) => id === 'kelpie-cluster');
    if (scenario === undefined) throw new Error('there is no kelpie-cluster');
    return new Set(draw(seed, scenario, { faults: catalogue.faults }).faults.map(({ id }) => id));
  });
  return [...(drawn[0] ?? [])].filter((id) => drawn.every((ids) => ids.has(id)));
}

describe('the effects of faults', () => {
  const seeds = Array.from({ length: 60 }, (_, seed) => seed).filter((seed) => drawnBy(seed).length >= 2);
  const [early = 0, late = 0] = seeds;
  const [one = '', two = ''] = drawnBy(late);

  test('begins with runs in which many faults fired, and repeats each complete run once', async () => {
    const { asked, pool } = poolOf(true);
    const firedAt = new Map([
      [one, runsAt(early, late)],
      [two, runsAt(late)],
    ]);
    expect(await potencies(plan, firedAt, catalogue, pool)).toEqual([one, two].sort().map((id) => ({ id, tried: 1, hadEffect: true })));
    expect(asked.sort()).toEqual([`complete ${late}`, `disabled ${late}`, `disabled ${late}`]);
  });

  test('prefers a short run to one with twice as many faults and three times as many events', async () => {
    const { asked, pool } = poolOf(true);
    const firedAt = new Map([
      [one, [...runsAt(early), { position: late, events: 3_000 }]],
      [two, [{ position: late, events: 3_000 }]],
    ]);
    await potencies(plan, firedAt, catalogue, pool);
    expect(asked.filter((ask) => ask.startsWith('complete')).sort()).toEqual([`complete ${early}`, `complete ${late}`].sort());
  });

  test('a fault has no effect when no run changes without it', async () => {
    const { pool } = poolOf(false);
    expect(await potencies(plan, new Map([[one, runsAt(early, late)]]), catalogue, pool)).toEqual([
      { id: one, tried: 2, hadEffect: false },
    ]);
  });

  test('the number of tried runs is bounded', async () => {
    const { asked, pool } = poolOf(false);
    const firedAt = new Map([[one, runsAt(...Array.from({ length: RUNS_WITHOUT_FAULT_MAX + 5 }, (_, position) => position))]]);
    expect(await potencies(plan, firedAt, catalogue, pool)).toEqual([{ id: one, tried: RUNS_WITHOUT_FAULT_MAX, hadEffect: false }]);
    expect(new Set(asked.map((ask) => ask.split(' ')[1]))).toHaveLength(RUNS_WITHOUT_FAULT_MAX);
  });
});
