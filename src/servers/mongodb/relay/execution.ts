/**
 * Runs pinned commands. The real server must never be left waiting for a lock, so this decides who would: a change of the schema waits for the
 * transactions that have used its collection, later writes queue behind it, and a transaction fails rather than queue.
 */
import { asDocument, asDocuments, without } from '../bson.js';
import {
  changesIn,
  changesSchema,
  collectionsOf,
  type Command,
  endsTransaction,
  failureOf,
  isInTransaction,
  isOk,
  nameOf,
  namespaceOf,
  outputOf,
  type Reply,
  writesDocuments,
} from '../commands.js';
import { type Catalog, namespaceIn } from './catalog.js';
import type { Data } from './data.js';
import type { Ask, Mongod } from './mongod.js';
import { type Pins, Refusal } from './pins.js';
import { errorReply } from './replies.js';
import { partyOf, type Transaction, type Transactions } from './transactions.js';
import type { Work } from './work.js';
import { isConflict, Write } from './writes.js';

const TRANSIENT = { errorLabels: ['TransientTransactionError'] };

/** The namespaces whose documents or definitions a command may change. */
export function targetsOf(command: Command, catalog: Catalog): readonly string[] {
  const name = nameOf(command);
  const output = outputOf(command);
  if (output !== undefined) return [namespaceIn(output)];
  if (name === 'dropDatabase') return [...catalog.values()].filter(({ database }) => database === command.$db).map(namespaceIn);
  if (name === 'renameCollection') return [String(command[name]), String(command['to'])];
  return writesDocuments(command) || changesSchema(command) ? [namespaceOf(command)] : [];
}

/** The namespaces on which a change of the schema needs an exclusive lock with every version of the server. */
function claimsOf(command: Command, catalog: Catalog): readonly string[] {
  const name = nameOf(command);
  const present = catalog.get(namespaceOf(command))?.indexes.map((index) => index['name']) ?? [];
  const hasIndexes =
    name === 'createIndexes' && asDocuments(command['indexes']).every((index) => [...present, '_id_'].includes(index['name']));
  if (name === 'create' || hasIndexes || outputOf(command)?.replaces === false) return [];
  return targetsOf(command, catalog).filter((namespace) => name === 'renameCollection' || catalog.has(namespace));
}

function databasesIn(catalog: Catalog, { filter }: Command): Reply {
  const { name: wanted, ...others } = asDocument(filter);
  if (Object.keys(others).length > 0 || (wanted !== undefined && typeof wanted !== 'string'))
    throw new Error('listDatabases is simulated only with a filter like { name: "shop" }; filter its result instead');
  const names = new Set(['admin', 'config', 'local', ...[...catalog.values()].map(({ database }) => database)]);
  const listed = [...names].filter((name) => wanted === undefined || name === wanted);
  return { databases: listed.sort().map((name) => ({ name, sizeOnDisk: 0, empty: false })), totalSize: 0, ok: 1 };
}

export interface Parts {
  readonly server: Mongod;
  readonly data: Data;
  readonly transactions: Transactions;
  /** Whether a waiting change of the schema has claimed the namespace. */
  isClaimed(namespace: string): boolean;
}

export class Execution {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @param transaction undefined also for a command whose transaction has ended */
  async *run(command: Command, pins: Pins, transaction?: Transaction): Work {
    const { server, data } = this.#parts;
    if (transaction !== undefined && isInTransaction(command)) return yield* this.#inTransaction(command, pins, transaction);
    if (isInTransaction(command)) return server.ask(command);
    if (writesDocuments(command)) return yield* this.#write(command, pins);
    if (changesSchema(command) || outputOf(command) !== undefined) return yield* this.#changeSchema(command);
    if (nameOf(command) === 'listDatabases') return databasesIn(await data.catalog(), command);
    // One batch, so that all of it can be sorted.
    return server.ask(nameOf(command) === 'listCollections' ? without(command, ['cursor']) : command);
  }

  /** The open transactions that have a lock on one of these namespaces. */
  holders(namespaces: readonly string[]): readonly Transaction[] {
    return this.#parts.transactions.open.filter(({ locked }) => namespaces.some((namespace) => locked.has(namespace)));
  }

  async *#write(command: Command, pins: Pins): Work {
    const { server, data, transactions } = this.#parts;
    const namespace = namespaceOf(command);
    while (this.#parts.isClaimed(namespace)) yield { kind: 'wait', blockers: this.holders([namespace]).map(partyOf) };
    const ask: Ask = async (part) => {
      await server.failOnConflict(transactions.open.length > 0);
      const reply = await server.ask(part);
      // A write of many documents that fails does not count those that it has changed.
      if (writesDocuments(part) && (changesIn(reply) > 0 || failureOf(reply) !== undefined)) data.wrote(namespace);
      return reply;
    };
    const writers = (): readonly Transaction[] => transactions.open.filter(({ written }) => written.has(namespace));
    return yield* new Write({ ask, writers: () => writers().map(partyOf), newId: () => pins.objectId() }).run(command);
  }

  /** The namespaces within reach of a change of the schema on which transactions have a lock. */
  #lockedFor(command: Command, targets: readonly string[]): readonly string[] {
    const isReached = (namespace: string): boolean =>
      nameOf(command) === 'dropDatabase' ? namespace.startsWith(`${command.$db}.`) : targets.includes(namespace);
    return this.#parts.transactions.open.flatMap(({ locked }) => [...locked].filter(isReached));
  }

  async *#changeSchema(command: Command): Work {
    const { server, data, transactions } = this.#parts;
    for (;;) {
      const catalog = await data.catalog();
      const claims = claimsOf(command, catalog);
      if (this.holders(claims).length > 0) {
        yield { kind: 'wait', blockers: this.holders(claims).map(partyOf), claims };
        continue;
      }
      const targets = targetsOf(command, catalog);
      await server.failOnConflict(transactions.open.length > 0);
      // Whether a command locks a collection that is missing, or needs no change, depends on the version. So the server decides.
      const locked = this.#lockedFor(command, targets);
      const reply = await (locked.length > 0 ? server.askUnlessLocked(command) : server.ask(command));
      data.changedSchema(targets);
      if (reply !== undefined && !isConflict(reply)) return reply;
      // It has done a part of its work, so it cannot be sent again.
      const output = outputOf(command);
      if (output !== undefined)
        throw new Refusal(`a ${output.replaces ? '$out' : '$merge'} that waits for a transaction`, 'write the result with bulkWrite()');
      // A conflict means that a transaction is creating the same collection, and nothing queues behind that.
      yield { kind: 'wait', blockers: this.holders(locked).map(partyOf), ...(reply === undefined && { claims: locked }) };
    }
  }

  async *#inTransaction(command: Command, pins: Pins, transaction: Transaction): Work {
    const { server, transactions } = this.#parts;
    if (endsTransaction(command)) return this.#end(command, transaction);
    // The first command that reaches the server starts it, even if that is the search of an upsert.
    let { startTransaction } = command;
    const ask: Ask = (part) => {
      const sent = server.ask({ ...part, startTransaction });
      startTransaction = undefined;
      return sent;
    };

    const { reads, writes } = collectionsOf(command);
    const used = reads.map((name) => `${command.$db}.${name}`);
    const claimed = used.find((namespace) => !transaction.locked.has(namespace) && this.#parts.isClaimed(namespace));
    if (claimed !== undefined) {
      await transactions.abort(transaction);
      return { ...errorReply('LockTimeout', `Unable to acquire IX lock on '${claimed}' within 5ms`), ...TRANSIENT };
    }
    for (const namespace of used) transaction.locked.add(namespace);
    if (writes.length > 0) transaction.written.add(namespaceOf(command));

    const write = new Write({ ask, writers: () => [], newId: () => pins.objectId() });
    const reply = writesDocuments(command) ? yield* write.run(command) : await ask(command);
    if (!isOk(reply) && isConflict(reply)) transactions.forget(transaction);
    else if (failureOf(reply) !== undefined) await transactions.checkAfterError(transaction, command.$db);
    return reply;
  }

  async #end(command: Command, transaction: Transaction): Promise<Reply> {
    const { server, data, transactions } = this.#parts;
    const reply = await server.ask(command);
    if (isOk(reply)) transactions.forget(transaction);
    else await transactions.abort(transaction);
    if (nameOf(command) === 'commitTransaction') for (const namespace of transaction.written) data.wrote(namespace);
    return reply;
  }
}
