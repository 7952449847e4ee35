import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { simulateCase } from '../runs/simulate-case.js';
import { draw } from './draw.js';
import { bundleProgram } from './program-bundle.js';
import { partsOf } from './project-parts.js';

test('a simulation begins each run with new module state', async () => {
  const entry = join(import.meta.dirname, '..', 'fixtures', 'pool.sim.ts');
  const program = (await bundleProgram(entry)) ?? expect.fail('the module was not bundled');
  const { catalogue } = await partsOf({ modules: [{ url: pathToFileURL(entry).href, path: entry, entry, program }] });
  const scenario = catalogue.scenarios[0] ?? expect.fail('there is no scenario');
  const ids = async (seed: number): Promise<readonly string[]> => {
    const simulated = await simulateCase(draw(seed, scenario, { faults: catalogue.faults }), catalogue, { record: true });
    if (typeof simulated === 'string') throw new Error(simulated);
    expect(simulated.run.verdict).toBe('pass');
    return simulated.trace.flatMap(({ body }) => (body.type === 'answer' && 'body' in body ? [String(body.body)] : []));
  };
  const first = await ids(1);
  expect(first).toEqual([expect.stringMatching(/^[-0-9a-f]{36} 1 [0-9a-f]{16}$/)]);
  expect(await ids(2)).not.toEqual(first);
  expect(await ids(1)).toEqual(first);
});
