/**
 * Invocations on one Kelpie node. It runs once simulated and once for real, with the embedded database and TCP on loopback. There client
 * and node share one process and one core.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { actors } from '../runner/real-node/demo-actors.js';
import { KelpieClient } from '../src/kelpie/calls/client.js';
import { actorRef } from '../src/kelpie/values/ids.js';
import { KelpieNode } from '../src/kelpie/node.js';
import { correctParts } from '../src/kelpie/parts.js';
import { type Database, type NodeId, type Platform, transact } from '../src/core/ports.js';
import { checkNodeConfig } from '../src/real/node-config.js';
import { realPlatform } from '../src/real/platform.js';
import { openTcpTransport } from '../src/real/tcp-transport.js';
import type { Case } from '../src/core/run.js';
import type { RunnableScenario } from '../src/core/scenario.js';
import { simulate } from '../src/sim/simulate.js';
import { type BenchRow, perSecond, sideBySide } from './bench.js';
import { SECOND } from '../src/core/time.js';

const ROUNDS = 3;
/** Each caller has an actor or a key of its own, because a conflict would repeat the work. */
const CALLERS = 16;

/** Runs `work` `count` times, divided among all callers. */
async function byAllCallers(count: number, work: (caller: number) => Promise<void>): Promise<void> {
  const each = Math.floor(count / CALLERS);
  const callers = Array.from({ length: CALLERS }, async (_, caller) => {
    for (let i = 0; i < each; i++) await work(caller);
  });
  await Promise.all(callers);
}

/** One call that changes the state and a key of an actor. */
async function add(client: KelpieClient, id: string): Promise<void> {
  const answer = await client.invoke(actorRef('counter', id), 'add', 1);
  if (answer.kind !== 'ok') throw answer.error;
}

/** One transaction that reads and writes a key. */
function countUp(database: Database, name: string): Promise<void> {
  const key = new TextEncoder().encode(`bench/${name}`);
  return transact(database, async (transaction) => {
    const before = await transaction.get(key);
    transaction.set(key, Uint8Array.of(((before?.[0] ?? 0) + 1) & 0xff));
  });
}

const node = (platform: Platform): KelpieNode => new KelpieNode(platform, { config: {}, parts: correctParts, actors, services: [] });

/** Runs `work` with a client of a real node. Closes and removes everything afterwards. */
async function withRealNode<T>(work: (client: KelpieClient, database: Database) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'kelpie-bench-'));
  try {
    const config = checkNodeConfig('the configuration of the bench', {
      node: 'n1',
      listen: { host: '127.0.0.1', port: 1 },
      dataDirectory: join(folder, 'n1'),
      database: { kind: 'embedded', directory: join(folder, 'store') },
      log: { level: 'silent' },
    });
    // A configuration must have a fixed port for its peers. This node has no peers and uses any free port.
    const platform = await realPlatform({ ...config, listen: { ...config.listen, port: 0 } });
    try {
      const server = node(platform);
      await server.start();
      const { clock, random, tracer, transport: listening } = platform;
      const transport = await openTcpTransport({ self: 'c1', addressOf: () => listening.address, clock, random, tracer });
      const client = new KelpieClient({ ...platform, node: 'c1', transport }, { nodes: ['n1'] });
      try {
        return await work(client, platform.database);
      } finally {
        await client.close();
        await server.stop();
      }
    } finally {
      await platform.close();
    }
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Runs a client with a simulated node, without faults, invariants or a recorded trace. */
async function withSimulatedNode(client: (client: KelpieClient, platform: Platform) => Promise<void>): Promise<void> {
  const ids: readonly NodeId[] = ['n1'];
  let ended = false;
  const scenario: RunnableScenario<null> = {
    id: 'bench',
    invariants: [],
    parts: null,
    convergenceMicros: 100_000 * SECOND,
    budget: (_, chaosMicros) => ({ nodes: ids, downMax: 0, lyingDisksMax: 0, clockSkewMicrosMax: 0, clockDriftPpmMax: 0, chaosMicros }),
    serve: (platform) => node(platform).run(),
    async client(platform) {
      await client(new KelpieClient(platform, { nodes: ids }), platform);
      ended = true;
    },
  };
  const run: Case = {
    version: 1,
    seed: 1,
    scenario: scenario.id,
    profile: 'none',
    strategy: { kind: 'fifo' },
    quantumMicros: 1,
    faults: [],
    network: { latencyMicrosMin: 200, latencyMicrosMax: 500, jitterMicros: 50, tailOneIn: 0, tailMicros: 0, bytesPerSecond: 0 },
    workload: { nodes: 1, clients: 1, operations: [] },
    knobs: {},
    chaosMicros: SECOND,
    limits: { events: Number.MAX_SAFE_INTEGER, simMicros: Number.MAX_SAFE_INTEGER, queueLength: 1_000_000 },
  };
  const { run: result } = await simulate(run, { scenario, faults: [] });
  if (!ended) throw new Error(`the simulated client did not finish: ${result.verdict}, ${result.reason ?? 'no reason given'}`);
}

/** Invocations per second on one node, compared with plain transactions on the same database by the same number of callers. */
export async function invocations(realCalls = 4_000, simulatedCalls = 10_000): Promise<BenchRow[]> {
  const real = await withRealNode((client, database) =>
    sideBySide(
      ROUNDS,
      () => perSecond(realCalls, () => byAllCallers(realCalls, (caller) => add(client, `a${caller}`))),
      () => perSecond(realCalls, () => byAllCallers(realCalls, (caller) => countUp(database, `a${caller}`))),
    ),
  );
  const simulated = await sideBySide(
    ROUNDS,
    () =>
      perSecond(simulatedCalls, () => withSimulatedNode((client) => byAllCallers(simulatedCalls, (caller) => add(client, `a${caller}`)))),
    () =>
      perSecond(simulatedCalls, () =>
        withSimulatedNode((_, { database }) => byAllCallers(simulatedCalls, (caller) => countUp(database, `a${caller}`))),
      ),
  );
  return [
    { bench: 'invocations', unit: 'real/s', against: 'plain transactions, embedded database', goal: 0.3, ...real },
    { bench: 'invocations', unit: 'simulated/s', against: 'plain transactions, simulated', goal: 0.3, ...simulated },
  ];
}
