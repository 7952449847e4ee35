import http from 'node:http';
import net from 'node:net';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere } from '../../../runner/testing/run-here.js';
import { simulation } from '../../node/simulation.js';
import { plainCase } from '../../simulation-api/discovery.js';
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

test.each([
  ['receive response 200 from server > send POST / (pay) to server', 1, ['get', 'get']],
  ['receive response 200 from server > send POST / to server', 1, ['get']],
  ['receive response 200 from server > send POST / to server', 3, ['get', 'get', 'pay']],
])('a fault at the step %s #%i lets %j through', async (step, occurrence, expected) => {
  const handled: string[] = [];
  const scenario = simulation('named requests', async (sim) => {
    await sim.host('server', () => void http.createServer((_request, response) => response.end()).listen(80)).listening();
    sim.host('client', async () => {
      for (const method of ['get', 'get', 'pay', 'get']) {
        await (await fetch('http://server/', { method: 'POST', body: JSON.stringify({ jsonrpc: '2.0', method }) })).text();
        handled.push(method);
      }
    });
    await sim.sleep(1_000);
  });
  const params = { startMicros: 0, durationMicros: 60_000_000, nodes: ['client'] };
  const kill = { id: 'crash/kill-process', label: 'kill', params, before: { host: 'client', step, occurrence } };
  const plain = plainCase(scenario);
  await simulate({ ...plain, faults: [kill], workload: { ...plain.workload, nodes: 1, hosts: ['client'] } }, { scenario, faults });
  expect(handled.slice(0, expected.length + 1)).toEqual(expected);
});
