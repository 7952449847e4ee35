/**
 * Three `kelpie-node` processes as they run in production: their TCP transport, their files, their logs and their client of FoundationDB, on
 * simulated machines. Clients add to counters while nodes are killed and the network fails. If KELPIE_BEFORE names the built checkout of
 * another release, the nodes are upgraded from that one meanwhile.
 */
import { type HostContext, type Sim, simulation } from 'kelpie-dst';
import { KelpieClient } from '../../src/kelpie/calls/client.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import { openTcpTransport } from '../../src/real/tcp-transport.js';

const BEFORE = process.env['KELPIE_BEFORE'];
const NODES = ['n1', 'n2', 'n3'];
const PORT = 7_101;
const SECRET = 'a-secret-that-simulated-nodes-share';
const READY_MS = 10_000;
const CLIENTS = ['ann', 'ben'];
const COUNTERS = ['one', 'two'];
const ADDITIONS = 6;
const PAUSE_MS = 2_000;
/** A node that lost power comes back, and its leases must have ended by then. */
const PATIENCE_MICROS = 240_000_000;

const settingsOf = (node: string): string =>
  JSON.stringify({
    node,
    listen: { host: '0.0.0.0', port: PORT },
    peers: Object.fromEntries(NODES.filter((other) => other !== node).map((other) => [other, { host: other, port: PORT }])),
    dataDirectory: 'data',
    database: { kind: 'foundationdb', clusterFile: 'fdb.cluster' },
    secretFromEnvironment: 'SECRET',
  });

async function startNodes(sim: Sim): Promise<void> {
  for (const node of NODES) {
    sim.host(node, '../../runner/kelpie-node.ts', {
      args: ['--config', 'node.json'],
      files: { 'node.json': settingsOf(node), 'fdb.cluster': 'simulated:simulated@127.0.0.1:4500' },
      env: { SECRET },
      restart: 'always',
      ...(BEFORE !== undefined && { previous: `${BEFORE}/dist/runner/kelpie-node.js` }),
    });
  }
  await sim.sleep(READY_MS);
}

async function clientOf(host: HostContext): Promise<KelpieClient> {
  const { node: self, clock, random, tracer } = host;
  const addressOf = (node: string) => ({ host: node, port: PORT });
  const transport = await openTcpTransport({ self, addressOf, secret: SECRET, clock, random, tracer });
  return new KelpieClient({ ...host, transport }, { nodes: NODES, deadlineMicros: PATIENCE_MICROS });
}

export default simulation(
  'kelpie nodes',
  { faults: ['crash/kill', 'crash/graceful-stop', 'network/partition', 'network/loss', 'network/delay'], timeoutMs: 1_800_000 },
  async (sim) => {
    await startNodes(sim);
    /** Additions to each counter that were acknowledged, and those whose outcome is unknown. */
    const done = new Map(COUNTERS.map((counter) => [counter, { added: 0, unknown: 0 }]));
    let isRollingOut = BEFORE !== undefined;
    const adding = CLIENTS.map((name) =>
      sim.host(name, async (host) => {
        const client = await clientOf(host);
        for (let nth = 0; nth < ADDITIONS || isRollingOut; nth++) {
          const counter = host.random.pick(COUNTERS);
          const { kind } = await client.invoke(actorRef('counter', counter), 'add', 1);
          const own = done.get(counter);
          if (own !== undefined && kind === 'ok') own.added++;
          if (own !== undefined && kind === 'unknown') own.unknown++;
          await host.sleep(host.random.int(PAUSE_MS));
        }
        await client.close();
      }),
    );
    if (isRollingOut) {
      await sim.sleep(2 * PAUSE_MS);
      await sim.rollOut();
      isRollingOut = false;
    }
    await Promise.all(adding.map(({ finished }) => finished));
    await sim.host('reader', async (host) => {
      const client = await clientOf(host);
      for (const [counter, { added, unknown }] of done) {
        const answer = await client.invoke(actorRef('counter', counter), 'get', null);
        const sum = answer.kind === 'ok' ? Number(answer.result) : Number.NaN;
        const seen = `${added} additions to ${counter} were acknowledged and ${unknown} are unknown; it is ${sum}`;
        sim.assert(sum >= added && sum <= added + unknown, seen);
      }
      await client.close();
    }).finished;
  },
);
