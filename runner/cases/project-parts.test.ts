import { expect, test } from 'vitest';
import { partsOf } from './project-parts.js';

test('a simulation offers what its first run used', async () => {
  const url = new URL('../fixtures/greeting.sim.ts', import.meta.url).href;
  const {
    catalogue: { scenarios },
  } = await partsOf({ modules: [{ url, path: './greeting.sim.ts' }] });
  expect(scenarios.map(({ id }) => id)).toEqual(['greeting']);
  expect(scenarios[0]?.offers).toEqual(expect.arrayContaining(['network', 'process']));
  expect(Object.keys(scenarios[0]?.sometimes ?? {})).toEqual(['a client is greeted']);
});
