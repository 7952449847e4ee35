/**
 * Kelpie: invocations and activations on one node, the duration of a failover, and the speed of whole simulated clusters. Each node runs
 * once simulated and once for real, with the embedded database and TCP on loopback. There client and node share one process and one core.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { find } from '../runner/cases/catalogue.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { actors } from '../runner/real-node/demo-actors.js';
import { draw } from '../runner/cases/draw.js';
import { simulateCluster } from '../src/kelpie/fixtures/simulated-cluster.js';
import { simulateCase } from '../runner/runs/simulate-case.js';
import { KelpieClient } from '../src/kelpie/calls/client.js';
import { DEFAULT_CONFIG, type KelpieConfig } from '../src/kelpie/settings/config.js';
import { actorRef } from '../src/kelpie/values/ids.js';
import { Membership } from '../src/kelpie/membership/membership.js';
import { KelpieNode } from '../src/kelpie/node.js';
import type { NodeService } from '../src/kelpie/node-service.js';
import { correctParts } from '../src/kelpie/parts.js';
import { type Database, type Micros, type NodeId, type Platform, transact } from '../src/core/ports.js';
import { checkNodeConfig } from '../src/real/node-config.js';
import { realPlatform } from '../src/real/platform.js';
import { openTcpTransport } from '../src/real/tcp-transport.js';
import type { Case } from '../src/core/run.js';
import type { RunnableScenario } from '../src/core/scenario.js';
import { simulate } from '../src/sim/simulate.js';
import { type BenchRow, median, perSecond, processorMs, sideBySide } from './bench.js';
import { SECOND } from '../src/core/time.js';
import { DEFAULT_SCENARIO } from '../runner/cases/built-in.js';

const ROUNDS = 3;
/** Each caller has an actor or a key of its own, because a conflict would repeat the work. */
const CALLERS = 16;
/** A deadline that no benchmark reaches. */
const PATIENT_MICROS: Micros = 120 * SECOND;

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

const node = (platform: Platform, config: Partial<KelpieConfig> = {}, services: readonly NodeService[] = []): KelpieNode =>
  new KelpieNode(platform, { config, parts: correctParts, actors, services });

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

interface Simulated {
  readonly nodes: number;
  readonly config?: Partial<KelpieConfig>;
  readonly client: (client: KelpieClient, platform: Platform) => Promise<void>;
}

/** Runs a client with simulated nodes, without faults, invariants or a recorded trace. */
async function withSimulatedNodes({ nodes, config, client }: Simulated): Promise<void> {
  const ids = Array.from({ length: nodes }, (_, i): NodeId => `n${i + 1}`);
  let ended = false;
  const scenario: RunnableScenario<null> = {
    id: 'bench',
    invariants: [],
    parts: null,
    convergenceMicros: 100_000 * SECOND,
    budget: (_, chaosMicros) => ({ nodes: ids, downMax: 0, lyingDisksMax: 0, clockSkewMicrosMax: 0, clockDriftPpmMax: 0, chaosMicros }),
    serve: (platform) => node(platform, config).run(),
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
    workload: { nodes, clients: 1, operations: [] },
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
      perSecond(simulatedCalls, () =>
        withSimulatedNodes({ nodes: 1, client: (client) => byAllCallers(simulatedCalls, (caller) => add(client, `a${caller}`)) }),
      ),
    () =>
      perSecond(simulatedCalls, () =>
        withSimulatedNodes({
          nodes: 1,
          client: (_, { database }) => byAllCallers(simulatedCalls, (caller) => countUp(database, `a${caller}`)),
        }),
      ),
  );
  return [
    { bench: 'invocations', unit: 'real/s', against: 'plain transactions, embedded database', goal: 0.3, ...real },
    { bench: 'invocations', unit: 'simulated/s', against: 'plain transactions, simulated', goal: 0.3, ...simulated },
  ];
}

/** The median duration of the first call to inactive actors (`ours`), and of the second call to each (`theirs`). */
async function firstAndNext(
  client: KelpieClient,
  actorsCalled: number,
  nowMicros: () => Micros,
): Promise<{ readonly ours: number; readonly theirs: number }> {
  const timed = async (id: string): Promise<Micros> => {
    const begin = nowMicros();
    await add(client, id);
    return nowMicros() - begin;
  };
  const first: Micros[] = [];
  const next: Micros[] = [];
  for (let i = 0; i < actorsCalled; i++) {
    first.push(await timed(`fresh${i}`));
    next.push(await timed(`fresh${i}`));
  }
  return { ours: median(first), theirs: median(next) };
}

/** The duration of a call that activates its actor. It includes the claim, the first read and `onActivate`. */
export async function activation(actorsCalled = 200): Promise<BenchRow[]> {
  const real = await withRealNode(async (client) => {
    await add(client, 'warm');
    return firstAndNext(client, actorsCalled, () => Number(process.hrtime.bigint() / 1_000n));
  });
  let simulated = { ours: Number.NaN, theirs: Number.NaN };
  await withSimulatedNodes({
    nodes: 1,
    client: async (client, { clock }) => {
      await add(client, 'warm');
      simulated = await firstAndNext(client, actorsCalled, () => clock.monotonicMicros());
    },
  });
  const row = { bench: 'activation', against: 'a call of an active actor', goal: 4, lessIsBetter: true } as const;
  return [
    { ...row, unit: 'us, real', ...real },
    { ...row, unit: 'us, simulated', ...simulated },
  ];
}

/** How long the client waits for a dead node. It pauses for less than a second between two attempts. */
const ATTEMPT_MICROS: Micros = 2 * SECOND;
/** The node dies at a random moment between two lease renewals. */
const UNTIL_KILL_MICROS_MAX: Micros = 2 * DEFAULT_CONFIG.leaseRenewMicros;

/** Time between two checks for the end of a failover. */
const POLL_MICROS: Micros = 10_000;

/** Who notices that a node has died: a client that calls one of its actors, or the primary of the cluster if no client does. */
type Noticed = 'by-caller' | 'by-primary';

/** Simulated time from the death of a node until one of its actors answers again, or until its actors are released. */
async function failoverOf(seed: number, nodes: readonly NodeId[], noticed: Noticed): Promise<Micros> {
  const { result } = await simulateCluster({
    seed,
    nodes: nodes.length,
    micros: 2 * PATIENT_MICROS,
    serve: (platform) => node(platform, {}, [new Membership({ seeds: nodes })]).run(),
    script: async ({ platform, world, eventLog }) => {
      const client = new KelpieClient(platform, { nodes, attemptMicros: ATTEMPT_MICROS, deadlineMicros: PATIENT_MICROS });
      await add(client, 'watched');
      const holder = eventLog.findLast(({ body }) => body.type === 'claim.commit')?.node;
      await platform.clock.sleep(UNTIL_KILL_MICROS_MAX / 2 + platform.random.fork('kill').int(UNTIL_KILL_MICROS_MAX / 2));
      if (holder === undefined || !world.kill(holder, 'bench')) throw new Error(`seed ${seed}: the called actor is active on no node`);
      const begin = world.now();
      if (noticed === 'by-caller') await add(client, 'watched');
      else {
        while (!eventLog.some(({ body }) => body.type === 'failover.done' && body.member === holder)) {
          if (world.now() - begin > PATIENT_MICROS)
            throw new Error(`seed ${seed}: the actors of ${holder} were not released within ${PATIENT_MICROS / SECOND} s`);
          await platform.clock.sleep(POLL_MICROS);
        }
      }
      return world.now() - begin;
    },
  });
  return result;
}

/**
 * The duration of a failover over many seeds, compared with its upper bound: one lease, the failure detection, and one attempt or
 * heartbeat.
 */
export async function failover(seeds = 50): Promise<BenchRow[]> {
  const nodes = ['n1', 'n2', 'n3'];
  const { leaseMicros, heartbeatMicros, heartbeatsMissedFailed } = DEFAULT_CONFIG;
  // One more, because the next heartbeat counts the missed ones.
  const detection = heartbeatMicros * (heartbeatsMissedFailed + 1);
  const rows: BenchRow[] = [];
  for (const noticed of ['by-caller', 'by-primary'] as const) {
    const round = noticed === 'by-caller' ? ATTEMPT_MICROS + SECOND : heartbeatMicros;
    const theirs = (leaseMicros + detection + round) / 1_000;
    const took: Micros[] = [];
    for (let seed = 1; seed <= seeds; seed++) took.push(await failoverOf(seed, nodes, noticed));
    const against = `lease + detection + round, ${noticed}`;
    const row = { bench: 'failover', against, theirs, goal: 1, lessIsBetter: true } as const;
    rows.push(
      { ...row, unit: 'sim ms median', ours: median(took) / 1_000 },
      { ...row, unit: 'sim ms most', ours: Math.max(...took) / 1_000 },
    );
  }
  return rows;
}

const EVENTS_PER_SECOND_GOAL = 250_000;
const SIMULATED_SECONDS_GOAL = 10_000;
const FULL_NODES = 5;

/**
 * The speed of `work`, which returns how many things it did, in things per second of processor time. With a fixed goal, time spent waiting
 * for a core must not count: there is no reference that would be slowed down too.
 */
async function perProcessorSecond(work: () => Promise<number>): Promise<number> {
  let done = 0;
  const ms = await processorMs(async () => (done = await work()));
  return (1_000 * done) / ms;
}

async function medianOf(rounds: number, figure: () => Promise<number>): Promise<number> {
  await figure();
  const figures: number[] = [];
  for (let i = 0; i < rounds; i++) figures.push(await figure());
  return median(figures);
}

/** The speed of complete runs of five nodes with faults, invariants and specs, and of idle nodes that only renew their leases. */
export async function fullRun(runs = 12, simulatedSeconds = 3_000): Promise<BenchRow[]> {
  const scenario = find('scenario', catalogue.scenarios, DEFAULT_SCENARIO);
  const { faults } = catalogue;
  const cases: Case[] = [];
  for (let seed = 1; cases.length < runs; seed++) {
    const run = draw(seed, scenario, { faults });
    if (run.workload.nodes === FULL_NODES) cases.push(run);
  }
  const events = await medianOf(ROUNDS, () =>
    perProcessorSecond(async () => {
      let total = 0;
      for (const run of cases) {
        const done = await simulateCase(run, catalogue, {});
        if (typeof done === 'string') throw new Error(done);
        total += done.run.events;
      }
      return total;
    }),
  );
  const leases = await medianOf(ROUNDS, () =>
    perProcessorSecond(async () => {
      await withSimulatedNodes({
        nodes: 3,
        config: { idleMicros: 3_600 * SECOND },
        client: async (client, { clock }) => {
          for (let i = 0; i < 30; i++) await add(client, `kept${i}`);
          await clock.sleep(simulatedSeconds * SECOND);
        },
      });
      return simulatedSeconds;
    }),
  );
  const against = 'fixed goal';
  return [
    { bench: 'full-run', ours: events, unit: 'events/s', against, theirs: EVENTS_PER_SECOND_GOAL, goal: 1 },
    { bench: 'full-run', ours: leases, unit: 'sim s/s, leases', against, theirs: SIMULATED_SECONDS_GOAL, goal: 1 },
  ];
}
