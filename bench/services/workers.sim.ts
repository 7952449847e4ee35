/** Two workers that poll a table of jobs. Most of a seed's time goes to PostgreSQL, after healing. */
import { callExport, postgres, workload } from 'kelpie-dst';

const nodes = ['w1', 'w2'];
const faults = ['crash/kill-process', 'database/backend-terminated', 'network/partition'];

export default workload('polling workers', { guarantee: 'jobs', workers: true, operations: 12, faults }, async (sim) => {
  await sim.host('db', postgres({ schema: { files: './schema.sql' } }), { restart: 'always' }).ready;
  for (const node of nodes)
    sim.host(node, './worker.ts', { callable: true, restart: 'always', env: { DATABASE_URL: 'postgres://app@db/app' } });
  return { nodes, read: (client) => callExport<number[]>(client, 'read') };
});
