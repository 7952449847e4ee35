/** The production adapter under faults, over the package `foundationdb` and its simulated native layer. */
// @module-tag slow
// @own-process It simulates, and also uses real sockets, threads and timers.
import { simTest } from '../../runner/entries/vitest.js';
import { scaled } from '../fixtures/effort.js';

simTest('the adapter reads whole ranges, and lets its process exit', { faults: 'swarm', seeds: scaled(200) }, async (sim) => {
  await sim.host('user', './fixtures/adapter-user.ts', { files: { 'fdb.cluster': 'simulated' } }).finished;
});
