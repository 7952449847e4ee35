/**
 * Failover of three `kelpie-node` processes with the settings that the manual recommends. A client keeps calling actors of all nodes, and one
 * node is killed or stopped. The result is the time from the signal until every actor has responded again.
 */
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { FAST_FAILOVER } from '../scenarios/shared/builders/fast-failover.js';
import { ATTEMPT_MICROS } from '../scenarios/shared/builders/kelpie-system.js';
import { NodeCluster } from '../src/fixtures/node-cluster.js';
import { connectFromHere } from '../src/kelpie/hosting/connect.js';
import { actorRef } from '../src/kelpie/values/ids.js';
import { type BenchRow, median } from './bench.js';

const PROGRAM = fileURLToPath(new URL('../runner/kelpie-node.js', import.meta.url));
const NODES = ['n1', 'n2', 'n3'];
const ACTORS = 30;
const PAUSE_MS = 500;
const WARM_UP_MS = 4_000;
const GOAL_MS = 10_000;
/** A process that is stopped with the write lock of the store holds up all others, so it continues after this time. */
const STOPPED_MS_MAX = 30_000;

async function failoverMs(victim: string, signal: NodeJS.Signals): Promise<number> {
  const cluster = await NodeCluster.open(PROGRAM, NODES);
  const client = await connectFromHere({ nodes: Object.fromEntries(cluster.addresses), attemptMicros: ATTEMPT_MICROS });
  let resume: NodeJS.Timeout | undefined;
  try {
    const node = (await cluster.start({ kelpie: { ...FAST_FAILOVER, placement: 'round-robin' } })).get(victim);
    let signalled = Number.POSITIVE_INFINITY;
    const keepCalling = async (i: number): Promise<void> => {
      await sleep((i * PAUSE_MS) / ACTORS);
      for (let calls = 1; ; calls++) {
        const begin = performance.now();
        const sum = await client.call(actorRef('counter', `c${i}`), 'add', 1);
        if (sum !== calls) throw new Error(`counter c${i} is at ${JSON.stringify(sum)} after ${calls} calls`);
        if (begin > signalled) return;
        await sleep(PAUSE_MS);
      }
    };
    const fail = async (): Promise<void> => {
      await sleep(WARM_UP_MS);
      node?.kill(signal);
      signalled = performance.now();
      resume = setTimeout(() => node?.kill('SIGCONT'), STOPPED_MS_MAX);
    };
    await Promise.all([fail(), ...Array.from({ length: ACTORS }, (_, i) => keepCalling(i))]);
    return performance.now() - signalled;
  } finally {
    clearTimeout(resume);
    await client.close();
    await cluster.close();
  }
}

/** Each node fails twice for each signal, so the primary is among them. */
export async function realFailover(): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    const took: number[] = [];
    for (const victim of [...NODES, ...NODES]) took.push(await failoverMs(victim, signal));
    const row = { bench: 'real-failover', against: `10 s after ${signal}`, theirs: GOAL_MS, goal: 1, lessIsBetter: true } as const;
    rows.push({ ...row, unit: 'ms median', ours: median(took) }, { ...row, unit: 'ms most', ours: Math.max(...took) });
  }
  return rows;
}
