import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { plainWords } from '../../../reports/plain-events.js';
import { simulation } from '../../../src/node/simulation.js';
import type { SimulationOptions } from '../../../src/simulation-api/sim.js';
import { draw } from '../../cases/draw.js';
import { prepareHere, runHere } from '../../testing/run-here.js';

/** A host sends each message over TCP, a second apart, and then one datagram. The run never ends. */
async function sending(messages: readonly (string | Uint8Array)[], options: SimulationOptions = {}, reads = true) {
  const scenario = simulation('gossip', { timeoutMs: 10_000, ...options }, async (sim) => {
    await sim.host('a', () => void createServer((socket) => socket.resume()).listen(6000)).listening();
    await sim.host('b', async (host) => {
      const socket = connect(6000, 'a');
      if (reads) socket.on('data', () => undefined);
      for (const message of messages) {
        socket.write(message);
        await host.sleep(1_100);
      }
      createSocket('udp4').send('alive', 7000, 'a');
      await new Promise(() => {});
    }).finished;
  });
  await prepareHere(scenario);
  const { run, trace } = await runHere(draw(0, scenario, { faults }), { scenario, faults, record: true });
  return { run: JSON.stringify(run), shown: trace.filter(({ observed }) => observed?.messages !== undefined).map(plainWords) };
}

test('text and framed JSON are shown, and other bytes are not', async () => {
  const { shown } = await sending(['SUSPECT c\r\n', Buffer.from('\0\0\0\x09{"seq":1}'), Uint8Array.of(1, 2, 255)]);
  expect(shown).toEqual(['sends a the message SUSPECT c', 'sends a the message {"seq":1}', 'sends a the datagram alive']);
});

test('a simulation can describe its own framing', async () => {
  const describeMessage: SimulationOptions['describeMessage'] = ({ bytes, from, connection }) =>
    connection === undefined ? undefined : `ping ${bytes[1]} of ${from}`;
  expect((await sending([Uint8Array.of(0, 7)], { describeMessage })).shown).toEqual([
    'sends a the message ping 7 of b',
    'sends a the datagram alive',
  ]);
});

test('a connection that only carries data one way is no stuck request', async () => {
  expect((await sending(['one'])).run).toContain('b has waited');
  expect((await sending(['one'], {}, false)).run).not.toContain('b has waited');
  expect((await sending(['one', 'two'])).run).not.toContain('b has waited');
});
