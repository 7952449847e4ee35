/**
 * The Database port on LMDB, for machines without a FoundationDB server. All processes on a machine that open the same directory share one
 * store. LMDB provides snapshots, a single writer and durable commits, and `embedded/committer.ts` adds optimistic conflict detection. Reads
 * run in the calling thread, and commits in a thread of their own (`embedded/writer.ts`). Commits that wait together share one sync of the disk.
 *
 * A process that dies with the lock releases it (robust mutex). A process that is stopped with it (SIGSTOP) blocks the commits of all
 * others until it continues, and they report its id. The file is mapped into memory, so it must be on a local file system.
 */
import { resolve } from 'node:path';
import {
  type Clock,
  type Database,
  DatabaseError,
  databaseErrorCode as code,
  type Micros,
  type Random,
  type Transaction,
  type TransactionOptions,
} from '../core/ports.js';
import { ClientTransaction } from '../database-client/transaction.js';
import { EmbeddedConnection } from './embedded/connection.js';
import { floorKey, formatKey, readNumber, versionKey, writeNumber } from './embedded/meta.js';
import { type OpenStore, openStore, PAGE_BYTES } from './embedded/open-store.js';
import { Records } from './embedded/records.js';
import { Snapshots } from './embedded/snapshots.js';
import type { CommitOutcome, CommitRequest, TransactionStore } from './embedded/transaction-store.js';
import { Watches } from './embedded/watches.js';
import { Writer } from './embedded/writer.js';
import { messageOf } from '../core/values.js';

export interface EmbeddedDatabaseOptions {
  /** Directory of the store, created if missing. Processes with the same directory share the store. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  /** Largest size of all keys and values. 16 GiB by default. The file can be several times larger, and never shrinks. See also `Transaction.useReserve`. */
  readonly bytesMax?: number;
  /** Interval at which watches look for changes by other processes. 10 ms by default. */
  readonly watchPollMicros?: Micros;
  /** Called when a commit has waited for three seconds, with a message that names the process that holds the lock. */
  readonly onStall?: (why: string) => void;
}

const BYTES_MAX = 16 * 1024 ** 3;
const WATCH_POLL_MICROS: Micros = 10_000;
const FORMAT = 1;
const COMMITS_A_BATCH = 256;
const COMMITS_WAITING_MAX = 10_000;

/** Opens the store. Throws `DatabaseError`: 1510 when the files cannot be used, 1522 when they are damaged or have another format. */
export function openEmbeddedDatabase(options: EmbeddedDatabaseOptions): Database {
  const { directory, bytesMax = BYTES_MAX } = options;
  if (!Number.isSafeInteger(bytesMax) || bytesMax < 64 * PAGE_BYTES) {
    throw new DatabaseError(code.invalidOptionValue, `bytesMax must be an integer of at least ${64 * PAGE_BYTES}, is ${bytesMax}`);
  }
  let files: OpenStore;
  try {
    files = openStore(directory, bytesMax);
  } catch (error) {
    if (error instanceof DatabaseError) throw error;
    throw new DatabaseError(code.ioError, `cannot open the store in ${directory}: ${messageOf(error)}`);
  }
  try {
    return new EmbeddedDatabase(files, options);
  } catch (error) {
    void files.close();
    throw error;
  }
}

interface WaitingCommit extends PromiseWithResolvers<CommitOutcome> {
  readonly request: CommitRequest;
}

class EmbeddedDatabase implements Database, TransactionStore {
  readonly clock: Clock;
  readonly random: Random;
  readonly records: Records;
  readonly snapshots: Snapshots;
  readonly watches: Watches;
  readonly #files: OpenStore;
  readonly #writer: Writer;
  #waiting: WaitingCommit[] = [];
  #committing: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  constructor(files: OpenStore, options: EmbeddedDatabaseOptions) {
    const { root, meta, data } = files;
    this.clock = options.clock;
    this.random = options.random;
    this.records = new Records(data);
    this.#files = files;
    const format = firstRead(options.directory, () => readNumber(meta, formatKey));
    if (format === undefined) files.write(() => writeNumber(meta, formatKey, FORMAT));
    else if (format !== FORMAT) {
      throw new DatabaseError(
        code.fileCorrupt,
        `the store in ${options.directory} has format ${format}, this program reads format ${FORMAT}`,
      );
    }
    if (readNumber(meta, versionKey) === undefined) files.write(() => beginVersions(meta));
    this.#writer = new Writer({ directory: resolve(options.directory), bytesMax: options.bytesMax ?? BYTES_MAX }, options.onStall);
    this.snapshots = new Snapshots(root, this.clock, (snapshot) => readNumber(meta, versionKey, snapshot) ?? 0);
    this.watches = new Watches({
      clock: this.clock,
      pollMicros: options.watchPollMicros ?? WATCH_POLL_MICROS,
      newest: () => this.snapshots.newest(),
      release: (snapshot) => this.snapshots.release(snapshot),
      value: (key, snapshot) => this.records.get(key, snapshot.lmdb),
    });
  }

  transaction(options: TransactionOptions = {}): Transaction {
    if (this.#closed !== undefined) throw closedError();
    return new ClientTransaction(new EmbeddedConnection(this), options);
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  get stall(): string | undefined {
    return this.#writer.stall;
  }

  closedError(): DatabaseError | undefined {
    return this.#closed === undefined ? undefined : closedError();
  }

  commit(request: CommitRequest): Promise<CommitOutcome> {
    if (this.#waiting.length >= COMMITS_WAITING_MAX) {
      throw new DatabaseError(
        code.processBehind,
        `${COMMITS_WAITING_MAX} commits are waiting for the disk, which is the limit; try again later`,
      );
    }
    const waiting = { request, ...Promise.withResolvers<CommitOutcome>() };
    this.#waiting.push(waiting);
    this.#committing ??= this.#commitAll();
    return waiting.promise;
  }

  async #close(): Promise<void> {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { reject } of waiting) reject(closedError());
    this.watches.close();
    await this.#committing;
    this.snapshots.close();
    await this.#writer.close();
    await this.#files.close();
  }

  async #commitAll(): Promise<void> {
    // Waits one microtask, so that all commits of this turn share the first sync.
    await Promise.resolve();
    while (this.#waiting.length > 0) await this.#commitBatch(this.#waiting.splice(0, COMMITS_A_BATCH));
    this.#committing = undefined;
  }

  async #commitBatch(waiting: readonly WaitingCommit[]): Promise<void> {
    const batch = waiting.filter(({ request, reject }) => {
      if (request.wanted()) return true;
      reject(new DatabaseError(code.transactionCancelled, 'the transaction was cancelled before its commit'));
      return false;
    });
    if (batch.length === 0) return;
    const results = await this.#writer.commit(
      batch.map(({ request }) => request),
      this.clock.wallMicros(),
    );
    if (results.some((result) => 'isDiskFull' in result)) this.snapshots.dropIdle();
    for (const [i, result] of results.entries()) {
      if ('code' in result) batch[i]?.reject(new DatabaseError(result.code, result.reason));
      else batch[i]?.resolve(result);
    }
    this.watches.look();
  }
}

/** LMDB locks a byte of a file for the id of each process that reads. If another process has it, the binding ends up without a transaction. */
function firstRead<T>(directory: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw new DatabaseError(
      code.ioError,
      `cannot read the store in ${directory}, probably because a process in another container has it open and also has the process id ${process.pid}; ` +
        'let the containers share one PID namespace, or use FoundationDB',
    );
  }
}

/** 0 is no valid read version, so a store without commits has version 1. Another process may have been first. */
function beginVersions(meta: OpenStore['meta']): void {
  if (readNumber(meta, versionKey) !== undefined) return;
  writeNumber(meta, versionKey, 1);
  writeNumber(meta, floorKey, 1);
}

const closedError = (): DatabaseError => new DatabaseError(code.operationCancelled, 'the database is closed');
