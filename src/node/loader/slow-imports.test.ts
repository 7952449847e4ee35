import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../../runner/testing/check-seeds.js';
import { simulation } from '../simulation.js';
import { projectWith } from './fixtures/projects.js';

test('in some seeds, other work runs during the first import of a file', async () => {
  const root = projectWith({
    'driver.mjs': 'export {};',
    'main.mjs': `const order = [];
      for (const name of ['./driver.mjs', './driver.mjs', 'node:os']) {
        const imports = ['a', 'b'].map((word) => import(name).then(() => order.push(word)));
        await new Promise((resolve) => setImmediate(resolve));
        order.push('-');
        await Promise.all(imports);
      }
      console.log(order.join(''));`,
  });
  const orders = new Set<string>();
  const scenario = simulation('lazy', async (sim) => {
    const host = sim.host('app', join(root, 'main.mjs'));
    await host.finished;
    orders.add(host.logs.join());
  });
  expect(await checkSeeds(scenario, { seeds: 10 }, {})).toBeUndefined();
  expect([...orders].sort()).toEqual(['-abab-ab-', 'ab-ab-ab-']);
});
