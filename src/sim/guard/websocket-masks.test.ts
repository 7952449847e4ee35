// @own-process ws must fill its pool of masks within a run
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { simulation } from '../../node/simulation.js';
import { simulate } from '../simulate.js';
import { keepStandIns } from './guard.js';

// As `kelpie-dst/vitest` does, before ws takes its functions from node:crypto.
keepStandIns();
const { WebSocket, WebSocketServer } = await import('ws');

test('runs that share the package ws repeat', async () => {
  const scenario = simulation('echo', async (sim) => {
    const serve = () => void new WebSocketServer({ port: 80 }).on('connection', (peer) => peer.on('message', (data) => peer.send(data)));
    await sim.host('server', serve).listening();
    const socket = new WebSocket('ws://server');
    await once(socket, 'open');
    socket.send('hello');
    sim.assert(String(await once(socket, 'message')).startsWith('hello'), 'the server echoes');
    socket.close();
  });
  const runOnce = async () => (await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [] })).run;
  const { traceHash } = await runOnce();
  expect(await runOnce()).toMatchObject({ verdict: 'pass', traceHash });
});
