import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { isBuiltIn } from '../../src/core/catalogue.js';
import { simulation } from '../../src/simulation-api/simulation.js';
import { loadBuiltIn } from '../cases/built-in.js';
import { draw } from '../cases/draw.js';
import { partsOf } from '../cases/project-parts.js';
import { simulateCase } from './simulate-case.js';

const FACT = "The program of 'job' failed before any fault had acted, and was restarted.";

test.each([
  [[], `${FACT} To see more, leave out its option 'restart'.`],
  [['retried'], FACT],
])('with the built-in scenarios %j, a caveat says: %s', async (ids, text) => {
  const scenario = simulation('retried', { faults: 'none', failsOnCrash: false }, async (sim) => {
    let starts = 0;
    const program = () => {
      if (starts++ === 0) throw new Error('not yet');
    };
    sim.host('job', program, { restart: 'on-failure' });
    await sim.sleep(60_000);
  });
  const catalogue = { scenarios: [scenario], builtIn: new Set(ids), faults, invariants: [], bugs: [] };
  expect(await simulateCase(draw(0, scenario, { faults }), catalogue, {})).toMatchObject({
    run: { caveats: expect.arrayContaining([{ id: 'restarted/job', text }]) },
  });
});

test("all of Kelpie's scenarios are built in, even in the catalogue of a project", async () => {
  const ids = (await loadBuiltIn()).scenarios.map(({ id }) => id);
  for (const catalogue of [await loadBuiltIn(), (await partsOf({ modules: [], withBuiltIn: true })).catalogue])
    expect(ids.filter((id) => !isBuiltIn(catalogue, id))).toEqual([]);
});
