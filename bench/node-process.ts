/**
 * A process with one node, which its parent can kill. Its argument is the JSON of a `NodeStart`. It sends `NodeReport`s to the parent, and the
 * parent sends it `NodeOrder`s.
 */
import type { KelpieConfig } from '../src/kelpie/settings/config.js';
import type { NodeId } from '../src/core/ports.js';
import type { PeerAddress } from '../src/real/tcp-transport.js';
import { callAll, startRealNode } from './real-nodes.js';

export interface NodeStart {
  readonly node: NodeId;
  readonly folder: string;
  readonly config: KelpieConfig;
  readonly addresses: readonly (readonly [node: NodeId, address: PeerAddress])[];
}

export type NodeOrder =
  /** Another node listens. */
  | { readonly do: 'meet'; readonly node: NodeId; readonly address: PeerAddress }
  /** Calls every `step`-th actor, from number `first` on, and reports `called`. */
  | { readonly do: 'call'; readonly actors: number; readonly first: number; readonly step: number }
  /** Reports `cost`. The pause comes first: the store remembers the commits of the last ten seconds, which are no cost of idle actors. */
  | { readonly do: 'measure'; readonly settleMillis: number };

export type NodeReport =
  | { readonly type: 'listening'; readonly address: PeerAddress }
  | { readonly type: 'failed-over' }
  /** `processorMicros`: processor time of this node meanwhile. */
  | { readonly type: 'called'; readonly seconds: number; readonly processorMicros: number }
  /** `idleMicrosPerSecond`: processor time of the node while its actors wait for calls. */
  | { readonly type: 'cost'; readonly heapBytes: number; readonly idleMicrosPerSecond: number };

const report = (what: NodeReport): void => void process.send?.(what);

const heapBytes = (): number => {
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
};

const processorMicros = (since?: NodeJS.CpuUsage): number => {
  const { user, system } = process.cpuUsage(since);
  return user + system;
};

const { addresses: peers, ...options } = JSON.parse(process.argv[2] ?? '') as NodeStart;
const { config } = options;
const addresses = new Map(peers);
const heard = ({ type }: { readonly type: string }): void => {
  if (type === 'failover.done') report({ type: 'failed-over' });
};
const { node, address } = await startRealNode({ ...options, addresses, heard });
const heapBefore = heapBytes();

async function call({ actors, first, step }: NodeOrder & { readonly do: 'call' }): Promise<void> {
  const [begin, used] = [performance.now(), process.cpuUsage()];
  await callAll(node, { count: actors, first, step });
  report({ type: 'called', seconds: (performance.now() - begin) / 1_000, processorMicros: processorMicros(used) });
}

async function measure(settleMillis: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, settleMillis));
  const grown = heapBytes() - heapBefore;
  const used = process.cpuUsage();
  const renewals = 2;
  await new Promise((resolve) => setTimeout(resolve, (renewals * config.leaseRenewMicros) / 1_000));
  const idleMicrosPerSecond = (processorMicros(used) * 1_000_000) / (renewals * config.leaseRenewMicros);
  report({ type: 'cost', heapBytes: grown, idleMicrosPerSecond });
}

process.on('disconnect', () => process.exit());
process.on('message', (order: NodeOrder) => {
  if (order.do === 'meet') addresses.set(order.node, order.address);
  else if (order.do === 'call') void call(order);
  else void measure(order.settleMillis);
});
report({ type: 'listening', address });
