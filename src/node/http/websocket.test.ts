/** `fixtures/packages.sim.ts` has the other pairs of servers and clients. Only later versions of Node have this client. */
import { expect, test } from 'vitest';
import { resultOf } from '../fixtures/result-of.js';

test.skipIf(!('WebSocket' in globalThis))('ws answers the WebSocket of Node', async () => {
  const result = await resultOf(async (sim) => {
    sim.host('server', '../fixtures/packages/ws.js');
    const client = sim.host('client', '../fixtures/packages/websocket-client.js');
    return [await client.finished, client.logs];
  });
  expect(result).toEqual([0, ['42 true']]);
});
