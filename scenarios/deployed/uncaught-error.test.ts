/** The simulated package `foundationdb` fails a run in which the real one would hang at exit. */
// @module-tag slow
// @own-process It simulates, and also uses real sockets, threads and timers.
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { simTest } from '../../runner/entries/vitest.js';

const CONFIGURATION = JSON.stringify({
  node: 'n1',
  listen: { host: '0.0.0.0', port: 7_101 },
  allowsUnauthenticated: true,
  dataDirectory: 'data',
  database: { kind: 'foundationdb', clusterFile: 'fdb.cluster' },
  actors: [fileURLToPath(new URL('fixtures/failing-actors.ts', import.meta.url))],
  http: { host: '0.0.0.0', port: 8_080, tokenFromEnvironment: 'TOKEN' },
});

simTest('a node exits after an uncaught error while results of FoundationDB are under way', { seeds: 10 }, async (sim) => {
  const node = sim.host('n1', '../../runner/kelpie-node.ts', {
    args: ['--config', 'node.json'],
    files: { 'node.json': CONFIGURATION, 'fdb.cluster': 'simulated:simulated@127.0.0.1:4500' },
    env: { TOKEN: 'a-token-for-simulated-nodes' },
  });
  await sim.sleep(5_000);
  const headers = { authorization: 'Bearer a-token-for-simulated-nodes', 'content-type': 'application/json' };
  await fetch('http://n1:8080/v1/actors/failing/a/read', { method: 'POST', headers, body: 'null' }).catch(() => undefined);
  expect(await node.finished).toBe(1);
  expect(node.logs.join('\n')).toContain('a bug of the actor');
});
