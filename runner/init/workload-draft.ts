/** The files of `init --workload`: a node that exports its operations, and a workload that holds each node to a guarantee. */

export const WORKLOAD_PATH = 'sim/store.sim.ts';

const NODE = `// One node. Replace this with your library, and export the operations of your guarantee.
import { createServer } from 'node:http';

const members = new Set<number>();

export const add = (value: number): void => void members.add(value);
export const read = (): number[] => [...members];

// Each node fetches the members of all nodes every second.
createServer((_request, response) => response.end(JSON.stringify(read()))).listen(3000);

async function pull(node: string): Promise<void> {
  const response = await fetch(\`http://\${node}:3000\`, { signal: AbortSignal.timeout(5_000) });
  for (const value of (await response.json()) as number[]) add(value);
}

const peers = (process.env['NODES'] ?? '').split(',').filter((node) => node !== process.env['HOSTNAME']);
setInterval(() => peers.forEach((peer) => void pull(peer).catch(() => {})), 1_000);
`;

const WORKLOAD = `import { workload } from 'kelpie-dst';

const nodes = ['a', 'b', 'c'];

export default workload(
  'no member is lost',
  {
    // The guarantees are in node_modules/kelpie-dst/docs/reference/workloads.md.
    guarantee: 'set',
    staleReads: true,
    // If the nodes share a queue of work or a lease, add workers: true.
    // In some seeds, nodes start amid writes. If they keep their data, add restarts: true.
    lateJoins: true,
    // In some seeds, timers and expiries of up to this length run out between two operations.
    idleMs: 60_000,
    // These nodes keep their data in memory, so no fault may end their process.
    withoutEffects: ['kill', 'shutdown'],
  },
  (sim) => {
    for (const node of nodes) sim.host(node, './store-node.ts', { callable: true, env: { NODES: nodes.join() } });
    return { nodes };
  },
);
`;

export const WORKLOAD_FILES = [
  [WORKLOAD_PATH, WORKLOAD, 'clients, faults and checks for three nodes'],
  ['sim/store-node.ts', NODE, 'a node, which exports its operations'],
] as const;
