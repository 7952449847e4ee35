import net from 'node:net';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere } from '../../../runner/testing/run-here.js';
import { simulation } from '../../node/simulation.js';
import { simulate } from '../simulate.js';

test('a write that arrives in two parts is one step, named after the whole write', async () => {
  const WRITES = 400;
  let reads = 0;
  const scenario = simulation('split writes', { timeoutMs: 1_000_000 }, async (sim) => {
    reads = 0;
    await sim.host('server', () => void net.createServer((socket) => socket.on('data', () => reads++)).listen(80)).listening();
    await sim.host('client', async (host) => {
      const socket = net.connect(80, 'server');
      for (let left = WRITES; left > 0; left--) {
        socket.write('POST /transfer ');
        await host.sleep(2_000);
      }
    }).finished;
  });
  await prepareHere(scenario);
  const received: string[] = [];
  await simulate(draw(0, scenario, { faults }), {
    scenario,
    faults,
    onStep: ({ operation: { verb, object } }) => void (verb === 'receive' && received.push(object)),
  });
  expect(reads).toBeGreaterThan(WRITES);
  expect(received).toEqual(Array.from({ length: WRITES }, () => 'POST /transfer'));
});
