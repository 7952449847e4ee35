import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import { prepareHere } from '../runner/testing/run-here.js';
import { projectWith } from '../src/node/loader/fixtures/projects.js';
import { simulation } from '../src/node/simulation.js';
import { simulate } from '../src/sim/simulate.js';
import { logsText } from './logs.js';

test('the logs have an unfinished line of a program that is killed or still runs, and recording it changes no hash', async () => {
  const root = projectWith({ 'main.cjs': 'process.stdout.write("waiting..."); setInterval(() => {}, 1000);' });
  const scenario = simulation('unfinished lines', async (sim) => {
    const killed = sim.host('killed', join(root, 'main.cjs'));
    sim.host('running', join(root, 'main.cjs'));
    await sim.sleep(1_000);
    killed.crash();
    await sim.sleep(1_000);
    sim.assert(false, 'the end');
  });
  await prepareHere(scenario);
  const drawn = draw(0, scenario, { faults });
  const { run, trace } = await simulate(drawn, { scenario, faults, record: true });
  expect(logsText(trace).match(/\w+ +waiting\.\.\./g)).toEqual(['killed   waiting...', 'running  waiting...']);
  expect((await simulate(drawn, { scenario, faults })).run.traceHash).toBe(run.traceHash);
});
