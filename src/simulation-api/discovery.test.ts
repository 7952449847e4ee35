import { expect, test } from 'vitest';
import { simulation } from './simulation.js';

test('a host that ends counts as a client only if its last start ends too', async () => {
  const scenario = simulation('restarts', async (sim) => {
    let isReady = false;
    const hosts = [sim.host('server', (host) => void (isReady && host.handle(() => 1))), sim.host('client', () => undefined)];
    await sim.sleep(100);
    isReady = true;
    for (const host of hosts) host.restart();
    await sim.sleep(100);
  });
  await scenario.prepare();
  expect(scenario.clientHosts).toEqual(['client']);
});
