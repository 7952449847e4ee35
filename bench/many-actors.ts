/**
 * What actors cost by their number. A node in a process of its own activates them, holds them, and is killed. The other two nodes take them
 * over. A simulated cluster shows how much they read for that, and how long it takes without the time of the processor.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_CONFIG, type KelpieConfig } from '../src/kelpie/settings/config.js';
import { failOverNode } from '../src/kelpie/fixtures/dead-node.js';
import type { Micros, NodeId } from '../src/core/ports.js';
import type { PeerAddress } from '../src/real/tcp-transport.js';
import type { BenchRow } from './bench.js';
import type { NodeOrder, NodeReport, NodeStart } from './node-process.js';
import { SECOND } from '../src/core/time.js';

/** Longest time that a failover may take beyond the lease and the detection of the failure. */
const WORK_MICROS: Micros = 5 * SECOND;
const SIMULATED_MICROS_MAX: Micros = 600 * SECOND;

/** One more, because the next heartbeat counts the missed ones. */
const detectionMicros = ({ heartbeatMicros, heartbeatsMissedFailed }: KelpieConfig): Micros =>
  heartbeatMicros * (heartbeatsMissedFailed + 1);

interface Figures {
  readonly activationsPerSecond: number;
  /** Processor time of the node for one activation and its call. */
  readonly activationMicros: number;
  readonly heapBytesPerActor: number;
  readonly idleMicrosPerSecond: number;
  /** From the death of the node until all its actors have answered on other nodes. */
  readonly answeredMicros: Micros;
}

/** A node in a process of its own. */
class NodeProcess {
  readonly #child: ChildProcess;
  readonly #name: NodeId;
  #ended: number | undefined;

  constructor(start: NodeStart) {
    this.#name = start.node;
    this.#child = fork(join(import.meta.dirname, 'node-process.js'), [JSON.stringify(start)]);
    this.#child.once('exit', (code) => {
      this.#ended = code ?? 0;
    });
  }

  order(order: NodeOrder): void {
    this.#child.send(order);
  }

  /** The next report of this type. Rejects when the process ends. */
  async next<T extends NodeReport['type']>(type: T): Promise<NodeReport & { readonly type: T }> {
    if (this.#ended !== undefined) throw new Error(`node ${this.#name} ended with code ${this.#ended}`);
    return new Promise((resolve, reject) => {
      const heard = (report: NodeReport): void => {
        if (report.type !== type) return;
        this.#child.off('message', heard);
        this.#child.off('exit', ended);
        resolve(report as NodeReport & { readonly type: T });
      };
      const ended = (code: number | null): void => reject(new Error(`node ${this.#name} ended with code ${String(code)}`));
      this.#child.on('message', heard);
      this.#child.once('exit', ended);
    });
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}

async function figuresOf(actors: number, config: KelpieConfig, settleMillis: number): Promise<Figures> {
  const folder = await mkdtemp(join(tmpdir(), 'kelpie-bench-'));
  const nodes: NodeProcess[] = [];
  const addresses: [NodeId, PeerAddress][] = [];
  const start = async (node: NodeId): Promise<NodeProcess> => {
    const started = new NodeProcess({ node, folder, config, addresses });
    const { address } = await started.next('listening');
    for (const other of nodes) other.order({ do: 'meet', node, address });
    nodes.push(started);
    addresses.push([node, address]);
    return started;
  };
  try {
    const doomed = await start('n1');
    doomed.order({ do: 'call', actors, first: 0, step: 1 });
    const { seconds, processorMicros } = await doomed.next('called');
    const others = [await start('n2'), await start('n3')];
    doomed.order({ do: 'measure', settleMillis });
    const { heapBytes, idleMicrosPerSecond } = await doomed.next('cost');
    const failedOver = Promise.any(others.map((node) => node.next('failed-over')));
    const begin = performance.now();
    doomed.kill();
    await failedOver;
    await Promise.all(
      others.map((node, first) => {
        node.order({ do: 'call', actors, first, step: others.length });
        return node.next('called');
      }),
    );
    return {
      activationsPerSecond: actors / seconds,
      activationMicros: processorMicros / actors,
      heapBytesPerActor: heapBytes / actors,
      idleMicrosPerSecond,
      answeredMicros: (performance.now() - begin) * 1_000,
    };
  } finally {
    for (const node of nodes) node.kill();
    await rm(folder, { recursive: true });
  }
}

async function rowsOf(sizes: readonly number[], config: KelpieConfig, settleMillis: number): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  let first: Pick<Figures, 'activationsPerSecond' | 'activationMicros'> | undefined;
  const withFirst = `with ${sizes[0]} actors`;
  for (const actors of sizes) {
    const bench = `${actors} actors`;
    const { activationsPerSecond, activationMicros, heapBytesPerActor, idleMicrosPerSecond, answeredMicros } = await figuresOf(
      actors,
      config,
      settleMillis,
    );
    const { micros, reads } = await failOverNode(actors, config, SIMULATED_MICROS_MAX);
    first ??= { activationsPerSecond, activationMicros };
    const limit = (config.leaseMicros + detectionMicros(config) + WORK_MICROS) / 1_000;
    const less = { bench, goal: 1, lessIsBetter: true } as const;
    rows.push(
      { bench, unit: 'activations/s', ours: activationsPerSecond, against: withFirst, theirs: first.activationsPerSecond, goal: 0.5 },
      { ...less, unit: 'us an activation', ours: activationMicros, against: withFirst, theirs: first.activationMicros, goal: 2 },
      { ...less, unit: 'bytes an actor', ours: heapBytesPerActor, against: '10 kB, and 2 MB in all', theirs: 10_000 + 2_000_000 / actors },
      {
        ...less,
        unit: 'renewal us/s',
        ours: idleMicrosPerSecond,
        against: '100 us a lease, and 50 ms',
        theirs: 50_000 + (100 * actors * SECOND) / config.leaseRenewMicros,
      },
      { ...less, unit: 'ms to answers', ours: answeredMicros / 1_000, against: 'lease + detection + 5 s', theirs: limit },
      { ...less, unit: 'sim ms to free', ours: micros / 1_000, against: 'lease + detection + 5 s', theirs: limit },
      { ...less, unit: 'reads to free', ours: reads, against: '3 an actor, and 500', theirs: 3 * actors + 500 },
    );
  }
  return rows;
}

/** The table in `docs/reference/kelpie-operations.md`. It takes a few minutes. */
export const manyActors = (): Promise<BenchRow[]> => rowsOf([1_000, 10_000], DEFAULT_CONFIG, 12_000);
