import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { simulation } from '../entries/index.js';
import { draw } from '../cases/draw.js';
import { prepareHere, rerunHere } from '../testing/run-here.js';

/** Prints a line every 100 ms for a minute, and then fails. */
const scenario = simulation('late', async (sim) => {
  for (let tick = 0; tick < 600; tick++) {
    console.log(tick);
    await sim.sleep(100);
  }
  sim.assert(false, 'it ends well');
});

async function verdictSoonAfter(soonAfter) {
  await prepareHere(scenario);
  return (await rerunHere(draw(1, scenario, { faults, profile: 'none' }), { scenario, faults, soonAfter })).verdict;
}

test('a run ends soon after the moment of an earlier failure, and then counts as a pass', async () => {
  const verdict = await verdictSoonAfter({ simMicros: 10_000_000, traceEvents: 10 });
  expect(verdict).toMatchObject({ verdict: 'pass', isCut: true });
  expect(verdict.end.simMicros).toBeLessThan(15_000_000);
});

test.each([
  ['time', { simMicros: 55_000_000, traceEvents: 10 }],
  ['number of events', { simMicros: 1, traceEvents: 550 }],
])('a failure near the same %s is still seen', async (_, moment) => {
  expect(await verdictSoonAfter(moment)).toMatchObject({ verdict: 'violation', invariant: 'assert' });
});
