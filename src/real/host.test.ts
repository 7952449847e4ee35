/** The same programs run in a simulation and on a real machine. */
// @own-process It simulates, and also uses real sockets, threads and timers.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import type { HostContext } from '../simulation-api/sim.js';
import { simulation } from '../simulation-api/simulation.js';
import { realHost } from '../../runner/entries/real.js';
import { freePort } from '../fixtures/free-ports.js';

async function bank(host: HostContext) {
  const file = await host.disk.open('deposits', 'create');
  let deposits = 0;
  host.handle(async () => {
    await file.write(deposits++, Uint8Array.of(1));
    await file.sync();
    return deposits;
  });
  return file;
}

async function client(host: HostContext): Promise<unknown> {
  await host.waitFor('bank');
  await host.request('bank', 'deposit');
  return host.request('bank', 'deposit');
}

const silent = { write: () => undefined };

test('in a simulation', async () => {
  const scenario = simulation('bank', async (sim) => {
    sim.host('bank', async (host) => void (await bank(host)));
    sim.assert((await sim.host('client', client).finished) === 2, 'a deposit is missing');
  });
  expect(await checkSeeds(scenario, { seeds: 10 }, {})).toBeUndefined();
});

test('on a real machine', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-real-'));
  const addresses = { bank: { host: '127.0.0.1', port: await freePort() }, client: { host: '127.0.0.1', port: await freePort() } };
  const open = (node: 'bank' | 'client', peer: 'bank' | 'client') =>
    realHost(
      {
        node,
        listen: addresses[node],
        peers: { [peer]: addresses[peer] },
        dataDirectory: join(folder, node),
        database: { kind: 'embedded', directory: join(folder, 'store') },
      },
      silent,
    );
  const [server, asking] = await Promise.all([open('bank', 'client'), open('client', 'bank')]);
  try {
    const file = await bank(server);
    expect(await client(asking)).toBe(2);
    await file.close();
    await expect(asking.request('nobody', 1)).rejects.toMatchObject({ code: 'refused' });
  } finally {
    await Promise.all([server.close(), asking.close()]);
    rmSync(folder, { recursive: true });
  }
});
