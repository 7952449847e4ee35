import net from 'node:net';
import { expect, test } from 'vitest';
import { prepareHere } from '../../../runner/testing/run-here.js';
import { simulation } from '../simulation.js';

test('a host that ends at the TCP timeout of its simulation is a client', async () => {
  const scenario = simulation('timeout', { tcpTimeoutMs: 5_000 }, async (sim) => {
    await sim.host('server', () => void net.createServer().listen(80)).listening();
    const client = sim.host('client', async (host) => {
      await host.sleep(10);
      await new Promise((resolve) => net.connect(80, 'server').on('error', resolve));
    });
    sim.partition('client', 'server');
    await client.finished;
  });
  await prepareHere(scenario);
  expect(scenario.clientHosts).toEqual(['client']);
});
