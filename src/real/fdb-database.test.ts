/**
 * The adapter to FoundationDB. Its package cannot be installed everywhere, so the contract runs on a stand-in for the package with the
 * embedded store behind it, which tests only the adapter. `fdb-cluster.test.ts` runs it on a real cluster.
 */
// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { databaseContract } from '../fixtures/database-contract.js';
import {
  type AtomicOperation,
  type Database,
  DatabaseError,
  databaseErrorCode as code,
  type KeySelector,
  type ReadTransaction,
  type StreamingMode,
  type Transaction,
  type TransactionOptions,
} from '../core/ports.js';
import { openEmbeddedDatabase } from './embedded-database.js';
import { openFoundationDatabase } from './fdb-database.js';
import {
  type FdbDatabase,
  type FdbKeySelector,
  type FdbModule,
  type FdbTransaction,
  findClusterFile,
  localClusterFileWarning,
  loadFdbModule,
} from './fdb-module.js';
import { HurriedClock } from './fixtures/clocks.js';
import { RealRandom } from './random.js';

/** Like the errors of the package. */
class FakeFdbError extends Error {
  constructor(
    message: string,
    readonly code: number,
  ) {
    super(message);
  }
}

const MODES = new Map<number, StreamingMode>([
  [-2, 'want-all'],
  [-1, 'iterator'],
  [0, 'exact'],
  [1, 'small'],
  [2, 'medium'],
  [3, 'large'],
  [4, 'serial'],
]);
const OPERATIONS = new Map<number, AtomicOperation>([
  [2, 'add'],
  [6, 'bit-and'],
  [7, 'bit-or'],
  [8, 'bit-xor'],
  [9, 'append-if-fits'],
  [12, 'max'],
  [13, 'min'],
  [14, 'set-versionstamped-key'],
  [15, 'set-versionstamped-value'],
  [16, 'byte-min'],
  [17, 'byte-max'],
  [20, 'compare-and-clear'],
]);
/** Like the package, which limits the size of every answer, even for `want-all`. */
const ITEMS_A_CALL = 50;

const known = <T>(table: ReadonlyMap<number, T>, number: number): T => {
  const found = table.get(number);
  if (found === undefined) throw new Error(`the stand-in knows no number ${number}`);
  return found;
};
const versionBytes = (version: number): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(version));
  return bytes;
};
const selectorOf = ({ key, orEqual, offset }: FdbKeySelector): KeySelector => ({ key, orEqual, offset });

/** Like the package's transaction: it takes Buffers, and its errors have codes. */
class FakeTransaction implements FdbTransaction {
  #transaction: Transaction;
  #options: { -readonly [Name in keyof TransactionOptions]: TransactionOptions[Name] } = {};
  #fresh = true;
  /** The client clears the size limit at a retry. The store behind this fake keeps it, so the commit checks that it was set again. */
  #lacksSizeLimit = false;

  constructor(readonly database: Database) {
    this.#transaction = database.transaction();
  }

  setOption(option: number, value = 0): void {
    if (option === 30) return this.#transaction.nextWriteNoWriteConflictRange();
    if (option === 503 && this.#lacksSizeLimit && value === this.#options.sizeLimit) {
      this.#lacksSizeLimit = false;
      return;
    }
    if (option === 500) this.#options.timeoutMicros = value * 1_000;
    else if (option === 501) this.#options.retryLimit = value;
    else if (option === 502) this.#options.retryDelayMicrosMax = value * 1_000;
    else if (option === 503) this.#options.sizeLimit = value;
    else throw new Error(`the stand-in knows no option ${option}`);
    if (!this.#fresh) throw new Error('the stand-in takes options before anything else');
    this.#transaction = this.database.transaction(this.#options);
  }

  snapshot(): FdbTransaction {
    return new Proxy(this, {
      get: (target, name) => {
        if (name === 'get') return (key: Buffer) => target.readWith(key, true);
        if (name === 'getKey') return (selector: FdbKeySelector) => target.keyWith(selector, true);
        if (name === 'getRangeNative') {
          return (...args: Parameters<FdbTransaction['getRangeNative']>) => target.rangeWith(true, ...args);
        }
        throw new Error(`the stand-in's snapshot has no ${String(name)}`);
      },
    });
  }

  get(key: Buffer) {
    return this.readWith(key, false);
  }

  getKey(selector: FdbKeySelector) {
    return this.keyWith(selector, false);
  }

  getRangeNative(...args: Parameters<FdbTransaction['getRangeNative']>) {
    return this.rangeWith(false, ...args);
  }

  readWith(key: Buffer, snapshot: boolean): Promise<Buffer | undefined> {
    return this.#answer(async () => {
      const value = await this.#reads(snapshot).get(key);
      return value === undefined ? undefined : Buffer.from(value);
    });
  }

  keyWith(selector: FdbKeySelector, snapshot: boolean): Promise<Buffer | undefined> {
    return this.#answer(async () => {
      const key = await this.#reads(snapshot).getKey(selectorOf(selector));
      // After the last ordinary key, the package finds a system key.
      if (key[0] === 0xff) return Buffer.from('\xff/system', 'latin1');
      return key.length === 0 ? undefined : Buffer.from(key);
    });
  }

  rangeWith(snapshot: boolean, ...[begin, end, limit, , mode, iteration, reverse]: Parameters<FdbTransaction['getRangeNative']>) {
    return this.#answer(async () => {
      const name = known(MODES, mode);
      const cut = name === 'want-all' && (limit === 0 || limit > ITEMS_A_CALL) ? ITEMS_A_CALL : limit;
      const range = await this.#reads(snapshot).getRange(selectorOf(begin), selectorOf(end), {
        limit: cut,
        mode: name,
        iteration,
        reverse,
      });
      return { results: range.items.map(({ key, value }) => [Buffer.from(key), Buffer.from(value)] as const), more: range.more };
    });
  }

  set(key: Buffer, value: Buffer): void {
    this.#fresh = false;
    this.#transaction.set(key, value);
  }

  clear(key: Buffer): void {
    this.#transaction.clear(key);
  }

  clearRange(begin: Buffer, end: Buffer): void {
    this.#transaction.clearRange(begin, end);
  }

  atomicOpNative(operation: number, key: Buffer, operand: Buffer): void {
    this.#transaction.atomic(known(OPERATIONS, operation), key, operand);
  }

  watch(key: Buffer) {
    const watch = this.#transaction.watch(key);
    const promise = watch.changed.then(() => true, asFake);
    promise.catch(() => undefined);
    return { promise, cancel: () => watch.cancel() };
  }

  addReadConflictRange(begin: Buffer, end: Buffer): void {
    try {
      this.#transaction.addReadConflictRange(begin, end);
    } catch (error) {
      asFake(error);
    }
  }

  addWriteConflictRange(begin: Buffer, end: Buffer): void {
    try {
      this.#transaction.addWriteConflictRange(begin, end);
    } catch (error) {
      asFake(error);
    }
  }

  getApproximateSize(): Promise<number> {
    return this.#answer(() => this.#transaction.getApproximateSize());
  }

  getEstimatedRangeSizeBytes(begin: Buffer, end: Buffer): Promise<number> {
    return this.#answer(() => this.#transaction.getEstimatedRangeSizeBytes(begin, end));
  }

  getRangeSplitPoints(begin: Buffer, end: Buffer, chunkBytes: number): Promise<Buffer[]> {
    return this.#answer(async () =>
      (await this.#transaction.getRangeSplitPoints(begin, end, chunkBytes)).map((point) => Buffer.from(point)),
    );
  }

  getReadVersion(): Promise<Buffer> {
    return this.#answer(async () => versionBytes(await this.#transaction.getReadVersion()));
  }

  setReadVersion(version: Buffer): void {
    this.#transaction.setReadVersion(Number(version.readBigInt64BE(0)));
  }

  getCommittedVersion(): Buffer {
    return versionBytes(this.#transaction.committedVersion());
  }

  getVersionstamp() {
    const promise = this.#answer(async () => Buffer.from(await this.#transaction.versionstamp()));
    promise.catch(() => undefined);
    return { promise };
  }

  rawCommit(): Promise<void> {
    if (this.#lacksSizeLimit) throw new Error('the size limit was not set again after onError');
    return this.#answer(() => this.#transaction.commit());
  }

  rawOnError(number: number): Promise<void> {
    this.#lacksSizeLimit = this.#options.sizeLimit !== undefined;
    return this.#answer(() => this.#transaction.onError(new DatabaseError(number, 'reported by its number')));
  }

  rawReset(): void {
    this.#options = {};
    this.#lacksSizeLimit = false;
    this.#transaction.reset();
    this.#transaction = this.database.transaction();
    this.#fresh = true;
  }

  rawCancel(): void {
    this.#transaction.cancel();
  }

  #reads(snapshot: boolean): ReadTransaction {
    return snapshot ? this.#transaction.snapshot : this.#transaction;
  }

  async #answer<T>(work: () => Promise<T>): Promise<T> {
    this.#fresh = false;
    try {
      return await work();
    } catch (error) {
      return asFake(error);
    }
  }
}

function asFake(error: unknown): never {
  throw error instanceof DatabaseError ? new FakeFdbError(error.message, error.code) : error;
}

function fakeModule(database: Database): FdbModule {
  return {
    setAPIVersion: () => undefined,
    open: (): FdbDatabase => ({ rawCreateTransaction: () => new FakeTransaction(database), close: () => undefined }),
  };
}

describe('on the embedded store', { tags: 'full' }, () => {
  databaseContract('the FoundationDB adapter (on a stand-in for its package)', {
    historyRounds: 10,
    make: async () => {
      const directory = await mkdtemp(join(tmpdir(), 'kelpie-fdb-'));
      const hurried = new HurriedClock();
      const store = openEmbeddedDatabase({ directory, clock: hurried, random: new RealRandom() });
      const database = await openFoundationDatabase({ module: fakeModule(store), clusterFile: directory });
      return {
        database,
        clock: hurried,
        run: (body) => body(),
        close: async () => {
          await database.close();
          await store.close();
          await rm(directory, { recursive: true });
        },
      };
    },
  });
});

describe('loading FoundationDB', () => {
  const failing = (message: string, errorCode?: string) => () => {
    throw Object.assign(new Error(message), { code: errorCode });
  };

  test('a missing package is an error that says what to install', async () => {
    const missing = loadFdbModule(failing("Cannot find package 'foundationdb' imported from x", 'ERR_MODULE_NOT_FOUND'));
    await expect(missing).rejects.toMatchObject({
      name: 'PortError',
      code: 'unavailable',
      message: expect.stringMatching(/npm install foundationdb@2/),
    });
  });

  test('a missing client library is an error with its name', async () => {
    const noLibrary = loadFdbModule(failing('libfdb_c.so: cannot open shared object file'));
    await expect(noLibrary).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringMatching(/libfdb_c.*foundationdb-clients/s),
    });
  });

  test('a missing binary is an error that names the install script', async () => {
    await expect(loadFdbModule(failing('No native build was found for platform=linux arch=arm64'))).rejects.toThrow(
      /install-scripts approve/,
    );
  });

  test.each([1235, 1242])('the error %i of FoundationDB 7.4 is retryable, and has not committed', (code) => {
    expect(new DatabaseError(code, 'from the server')).toMatchObject({ retryable: true, maybeCommitted: false });
  });

  test('another module with that name is an error', async () => {
    await expect(loadFdbModule(async () => ({ default: { open: 1 } }))).rejects.toMatchObject({ code: 'unavailable' });
  });

  test('both forms of import are accepted', async () => {
    const module: FdbModule = { setAPIVersion: () => undefined, open: () => expect.fail('not opened here') };
    expect(await loadFdbModule(async () => module)).toBe(module);
    expect(await loadFdbModule(async () => ({ default: module }))).toBe(module);
  });

  test('the cluster file is the given one, that of the environment, or that of the system', () => {
    const all = (): boolean => true;
    expect(findClusterFile('given', { FDB_CLUSTER_FILE: 'environment' }, all)).toBe('given');
    expect(findClusterFile(undefined, { FDB_CLUSTER_FILE: 'environment' }, all)).toBe('environment');
    expect(findClusterFile(undefined, {}, all)).toBe('/etc/foundationdb/fdb.cluster');
  });

  test('a cluster file in the working directory gets a warning, unless one is named', () => {
    const all = (): boolean => true;
    expect(localClusterFileWarning(undefined, {}, all)).toContain(`ignores ${process.cwd()}/fdb.cluster`);
    expect(localClusterFileWarning('given', {}, all)).toBeUndefined();
    expect(localClusterFileWarning(undefined, { FDB_CLUSTER_FILE: 'environment' }, all)).toBeUndefined();
    expect(localClusterFileWarning(undefined, {}, (path) => path.startsWith('/etc/'))).toBeUndefined();
  });

  test('a missing cluster file is error 1515 with its path', () => {
    const none = (): boolean => false;
    const failsWith = (message: RegExp) =>
      expect.objectContaining({ name: 'DatabaseError', code: code.noClusterFile, message: expect.stringMatching(message) });
    expect(() => findClusterFile('/no/such.cluster', {}, none)).toThrow(failsWith(/\/no\/such\.cluster/));
    expect(() => findClusterFile(undefined, {}, none)).toThrow(failsWith(/FDB_CLUSTER_FILE/));
  });

  test('the client need not know the headers of the package, which are newer than 7.1', async () => {
    const versions: unknown[] = [];
    const module: FdbModule = {
      setAPIVersion: (...given) => void versions.push(given),
      open: () => ({ rawCreateTransaction: () => expect.fail('not used'), close: () => undefined }),
    };
    await (await openFoundationDatabase({ module, clusterFile: import.meta.dirname })).close();
    expect(versions).toEqual([[710, 710]]);
  });

  test.each([
    [720, 'API version not supported', /720.*install foundationdb-clients of version 7\.2 or later$/],
    [730, 'Cannot use foundationdb protocol version 730 > 720.\n\nPlease update', /730 > 720\.; set apiVersion to at most 720/],
    [710, 'foundationdb already initialized with API version 700', /700; .*set apiVersion to that one$/],
  ])('a refused API version %i is an error with a remedy that works: %j', async (apiVersion, reason, message) => {
    const module: FdbModule = {
      setAPIVersion: () => {
        throw new Error(reason);
      },
      open: () => expect.fail('not opened'),
    };
    const opened = openFoundationDatabase({ module, clusterFile: import.meta.dirname, apiVersion });
    await expect(opened).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringMatching(message),
    });
  });
});
