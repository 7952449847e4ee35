// @module-tag full
import { expect, test } from 'vitest';
import { draw, faults, simulate, simulation } from '../../runner/entries/index.js';
import { CONSENSUS } from './consensus.js';

/** The number of failures in the seeds that rotate isolations. It stops at the first. */
async function failures(system, hasBug: boolean, seeds: number): Promise<number> {
  const scenario = simulation(system.name, { faults: 'swarm' }, system.program(hasBug));
  await scenario.prepare?.();
  for (let seed = 0; seed < seeds; seed++) {
    const drawn = draw(seed, scenario, { faults });
    if (!drawn.faults.some(({ params }) => params['rotates'] === 1)) continue;
    if ((await simulate(drawn, { scenario, faults })).run.verdict !== 'pass') return 1;
  }
  return 0;
}

test.each(CONSENSUS)('rotating isolations find $name, and nothing in the repaired Raft', async (system) => {
  expect(await failures(system, true, 1_000)).toBe(1);
  expect(await failures(system, false, 50)).toBe(0);
});
