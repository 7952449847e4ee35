/** The Database contract on a real FoundationDB, which `FDB_CLUSTER_FILE` names. `.github/workflows/foundationdb.yml` sets one up. */
import { spawnSync } from 'node:child_process';
import { beforeAll, test } from 'vitest';
import { databaseContract } from '../fixtures/database-contract.js';
import { type Transaction, transact } from '../core/ports.js';
import { SECOND } from '../core/time.js';
import { RealClock } from './clock.js';
import { openFoundationDatabase } from './fdb-database.js';

const FIRST = new Uint8Array(0);
const END = Uint8Array.of(0xff);
/** The client waits forever for a cluster that does not respond. */
const RESPONSE_MICROS_MAX = 30 * SECOND;
/** Each commit of a real cluster takes several syncs, and the random histories have thousands. */
const TEST_MILLIS_MAX = 120_000;

async function onCluster<T>(clusterFile: string, body: (transaction: Transaction) => Promise<T>): Promise<T> {
  const database = await openFoundationDatabase({ clusterFile });
  try {
    return await transact(database, body, { timeoutMicros: RESPONSE_MICROS_MAX });
  } finally {
    await database.close();
  }
}

/** Only a client of 7.1 refuses API version 720. A process can choose a version only once, so another one asks. */
function clientRelease(): '7.1' | '7.3' {
  const { status } = spawnSync(process.execPath, ['-e', "require('foundationdb').setAPIVersion(720)"]);
  return status === 0 ? '7.3' : '7.1';
}

const clusterFile = process.env['FDB_CLUSTER_FILE'];
if (clusterFile === undefined) {
  test.skip('FoundationDB keeps the Database contract (FDB_CLUSTER_FILE is not set, so there is no cluster to test on)', () => undefined);
} else {
  const clear = (): Promise<void> => onCluster(clusterFile, async (transaction) => transaction.clearRange(FIRST, END));

  // Only once: a commit that a test has abandoned may arrive after the end of that test.
  beforeAll(async () => {
    const { items } = await onCluster(clusterFile, (transaction) => transaction.getRange(FIRST, END, { limit: 1 }));
    if (items.length > 0) throw new Error(`the cluster of ${clusterFile} holds data; the contract clears all of it, so name an empty one`);
    return clear;
  });

  databaseContract('FoundationDB', {
    testMillisMax: TEST_MILLIS_MAX,
    countsClearedKeys: true,
    release: clientRelease(),
    make: async () => {
      await clear();
      const database = await openFoundationDatabase({ clusterFile });
      return { database, clock: new RealClock(), run: (body) => body(), close: () => database.close() };
    },
  });
}
