// @module-tag full
import { expect, test } from 'vitest';
import { draw, faults, simulate, simulation } from '../../runner/entries/index.js';
import { CONSENSUS } from './consensus.js';
import { OPTIONS } from './system.js';

/** The verdict of the first failing seed among those that rotate isolations. */
async function verdictOf(system, hasBug: boolean, seeds: number): Promise<string> {
  const scenario = simulation(system.name, OPTIONS, system.program(hasBug));
  await scenario.prepare?.();
  for (let seed = 0; seed < seeds; seed++) {
    const drawn = draw(seed, scenario, { faults });
    if (!drawn.faults.some(({ params }) => params['rotates'] === 1)) continue;
    const { run } = await simulate(drawn, { scenario, faults });
    if (run.verdict !== 'pass') return run.verdict;
  }
  return 'pass';
}

test.each(CONSENSUS)('rotating isolations find $name, and nothing in the repaired Raft', async (system) => {
  expect(await verdictOf(system, true, 1_000)).toBe('violation');
  expect(await verdictOf(system, false, 50)).toBe('pass');
});
