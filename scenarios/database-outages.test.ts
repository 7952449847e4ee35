import { expect, test } from 'vitest';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import { simulate } from '../src/sim/simulate.js';
import { databaseOutages as scenario } from './database-outages.js';

test.each([
  ['a handover of the clock of reminders does not lose the outage before it', 265],
  ['two handovers in a row do not move that clock forward', 286],
  ['a node that has missed many versions of it waits for close bounds', 226],
  ['reminders that have overloaded their actor together do not keep doing so', 225],
])('%s', { tags: 'slow' }, async (_name, seed) => {
  const { run } = await simulate(draw(seed, scenario, { faults }), { scenario, faults });
  expect(run).toMatchObject({ verdict: 'pass', violations: [] });
});
