/** A private `mongod`, as a replica set of one. Sessions and cursors belong to no connection, so one connection serves all clients. */
import { join } from 'node:path';
import { PrivateServer, resolvesWithin, until } from '../../lockstep/private-server.js';
import { MONGOD, requireProgram } from '../../lockstep/programs.js';
import { Wire } from '../../lockstep/wire.js';
import { asDocuments, decodeWithRawBatch, type Document } from '../bson.js';
import { apiOf, batchOf, type Command, failureOf, isOk, type Reply } from '../commands.js';
import { bodyOf, commandMessage, messageLength } from '../messages.js';

export type Ask = (command: Command) => Promise<Reply>;

const NEVER = 2_000_000_000;
/** A transaction must fit into a part of it. It takes only the memory that it uses. */
const CACHE_GIGABYTES = 2;
export const PARAMETERS = {
  // What would happen after some real time is simulated, or does not happen.
  ttlMonitorEnabled: false,
  transactionLifetimeLimitSeconds: 1_000_000,
  maxTransactionLockRequestTimeoutMillis: -1,
  disableLogicalSessionCacheRefresh: true,
  cursorTimeoutMillis: NEVER,
  internalQueryExecYieldPeriodMS: NEVER,
  batchedDeletesTargetBatchTimeMS: 0,
  // A plan decides the order of unsorted results, so it must not depend on earlier runs. The newer engine orders sets by a random hash.
  internalQueryDisablePlanCache: true,
  internalQueryFrameworkControl: 'forceClassicEngine',
  // For the failpoint in `failOnConflict`.
  enableTestCommands: true,
  // These only cost time.
  diagnosticDataCollectionEnabled: false,
  enableFlowControl: false,
  enableIndexBuildCommitQuorum: false,
  minSnapshotHistoryWindowInSeconds: 0,
};

const LOCK_POLL_MS = 5;
/** Only these modes conflict with the locks of a transaction. */
const WAITS_FOR_TRANSACTION = {
  waitingForLock: true,
  $or: ['locks.Collection', 'locks.Database'].map((lock) => ({ [lock]: { $in: ['R', 'W'] } })),
};

const socketIn = (directory: string): string => join(directory, 'mongod.sock');

const argsIn = (directory: string): readonly string[] => [
  ...['--dbpath', directory, '--bind_ip', socketIn(directory), '--unixSocketPrefix', directory],
  ...['--replSet', 'rs0', '--oplogSize', '64', '--wiredTigerCacheSizeGB', String(CACHE_GIGABYTES), '--quiet'],
  ...Object.entries(PARAMETERS).flatMap(([name, value]) => ['--setParameter', `${name}=${value}`]),
];

/** Follows a cursor to its end. Returns one reply that has all documents, or the first that has failed. */
export async function askForAll(ask: Ask, command: Command): Promise<Reply> {
  const { $db, lsid, txnNumber, autocommit } = command;
  let reply = await ask(command);
  let documents = batchOf(reply);
  while (reply.cursor !== undefined && !reply.cursor.id.isZero()) {
    const { id, ns } = reply.cursor;
    reply = await ask({ getMore: id, collection: ns.slice(ns.indexOf('.') + 1), $db, lsid, txnNumber, autocommit, ...apiOf(command) });
    documents = documents.concat(batchOf(reply));
  }
  return reply.cursor === undefined ? reply : { ...reply, cursor: { id: reply.cursor.id, ns: reply.cursor.ns, firstBatch: documents } };
}

export class Mongod {
  /** Its own reply to `hello`. */
  hello: Reply = {};
  readonly #wire: Wire;
  readonly #path: string;
  /** A second connection, for when the first is blocked. */
  #observer: Mongod | undefined;
  #failsOnConflict = false;

  private constructor(wire: Wire, path: string) {
    this.#wire = wire;
    this.#path = path;
  }

  static async start(): Promise<Mongod> {
    const server = new PrivateServer((await requireProgram(MONGOD)).path, argsIn);
    server.start();
    const path = socketIn(server.directory);
    const connected = until('opened its socket', () => Wire.connect(path, messageLength).catch(() => undefined));
    return server.whileStarting(connected.then((wire) => new Mongod(wire, path).#initiate()));
  }

  readonly ask: Ask = async (command) => {
    this.#wire.write(commandMessage(command));
    return bodyOf(await this.#wire.read());
  };

  /** Ends the command and returns undefined if it begins to wait for the lock of a transaction. */
  async askUnlessLocked(command: Command): Promise<Reply | undefined> {
    this.#observer ??= new Mongod(await Wire.connect(this.#path, messageLength), this.#path);
    const asked = this.ask(command);
    while (!(await resolvesWithin(asked, LOCK_POLL_MS))) {
      const own = { connectionId: this.hello['connectionId'], ...WAITS_FOR_TRANSACTION };
      const [waiting] = asDocuments((await this.#observer.must({ currentOp: 1, ...own, $db: 'admin' }))['inprog']);
      if (waiting === undefined) continue;
      await this.#observer.must({ killOp: 1, op: waiting['opid'], $db: 'admin' });
      if (!isOk(await asked)) return undefined;
    }
    return asked;
  }

  /** Rejects with the server's message. */
  async must(command: Command, ask = this.ask): Promise<Reply> {
    const reply = await askForAll(ask, command);
    const failure = failureOf(reply);
    if (failure !== undefined) throw new Error(failure.errmsg);
    return reply;
  }

  async documents(command: Command): Promise<readonly Document[]> {
    return batchOf(await this.must(command));
  }

  /** As `pack` would give them, without decoding them. */
  async packedDocuments(command: Command): Promise<string> {
    const reply = await this.must(command, async (one) => {
      this.#wire.write(commandMessage(one));
      return bodyOf(await this.#wire.read(), decodeWithRawBatch);
    });
    return Buffer.concat(batchOf(reply) as readonly unknown[] as Uint8Array[]).toString('base64');
  }

  /**
   * A write outside of a transaction that meets the write of an open one retries inside the server, on a real timer. With this failpoint
   * it fails with WriteConflict instead, which proves the wait at once.
   */
  async failOnConflict(fails: boolean): Promise<void> {
    if (fails === this.#failsOnConflict) return;
    await this.must({ configureFailPoint: 'skipWriteConflictRetries', mode: fails ? 'alwaysOn' : 'off', $db: 'admin' });
    this.#failsOnConflict = fails;
  }

  async #initiate(): Promise<this> {
    const replSetInitiate = { _id: 'rs0', members: [{ _id: 0, host: `${this.#path}:27017` }], writeConcernMajorityJournalDefault: false };
    await this.must({ replSetInitiate, $db: 'admin' });
    this.hello = await until('become primary', async () => {
      const reply = await this.ask({ hello: 1, $db: 'admin' });
      return isOk(reply) && reply['isWritablePrimary'] === true && reply;
    });
    await this.must({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 }, $db: 'admin' });
    return this;
  }
}
