/**
 * Runs a write. Only a write of one document is atomic, so a command that may have to pause is sent statement by statement, and a statement
 * of many documents is sent in the parts that the server commits one by one. The client gets the sum of the replies.
 */
import type { ObjectId } from 'bson';
import type { Party } from '../../lockstep/relay.js';
import { asDocuments, type Document } from '../bson.js';
import {
  apiOf,
  batchOf,
  collectionOf,
  type Command,
  failureOf,
  isInTransaction,
  isMany,
  isOk,
  isUpsert,
  LISTS,
  nameOf,
  type Reply,
  type Statement,
  statementsOf,
} from '../commands.js';
import { type Ask, askForAll } from './mongod.js';
import { Refusal } from './pins.js';
import { CODES } from './replies.js';
import { Scan } from './scan.js';
import { inserting, isRetried } from './upserts.js';
import type { Work } from './work.js';

/** Each gap is a step of the run, and a bulk write may have thousands of upserts. */
const GAPS_MAX = 8;
/** The default of `batchedDeletesTargetBatchDocs`. */
const DELETED_AT_ONCE = 10;

export interface WriteSetting {
  readonly ask: Ask;
  /** The open transactions that have written to the collection. None for a write in a transaction, which fails and never waits. */
  writers(): readonly Party[];
  readonly newId: () => ObjectId;
}

export const isConflict = (reply: Reply): boolean => Number(failureOf(reply)?.code) === CODES.WriteConflict;

/** @param index of the statement that the part replies to */
function added(total: Reply, part: Reply, index: number): Reply {
  if (!isOk(part)) return part;
  const sum = (field: string): number => Number(total[field] ?? 0) + Number(part[field] ?? 0);
  const joined = (field: string): Document => {
    const all = [...asDocuments(total[field]), ...asDocuments(part[field]).map((one) => ({ ...one, index }))];
    return all.length === 0 ? {} : { [field]: all };
  };
  return {
    ...total,
    n: sum('n'),
    ...('nModified' in total && { nModified: sum('nModified') }),
    ...joined('upserted'),
    ...joined('writeErrors'),
  };
}

const nothingDone = (command: Command): Reply => ({ n: 0, ...(nameOf(command) === 'update' && { nModified: 0 }), ok: 1 });

const onlyStatementOf = (command: Command): Statement => statementsOf(command)[0] ?? {};

/** Changes the only statement of a command. */
function changed(command: Command, change: Statement): Command {
  const list = LISTS[nameOf(command)];
  return list === undefined
    ? { ...command, query: change.q, update: change.u ?? command['update'] }
    : { ...command, [list]: [{ ...onlyStatementOf(command), ...change }] };
}

export class Write {
  readonly #setting: WriteSetting;
  #gaps = 0;

  constructor(setting: WriteSetting) {
    this.#setting = setting;
  }

  async *run(command: Command): Work {
    const list = LISTS[nameOf(command)];
    const statements = list === undefined ? [] : asDocuments(command[list]);
    const mayPause = this.#setting.writers().length > 0 || statementsOf(command).some(isUpsert);
    if (list === undefined || statements.length === 0) return yield* this.#statement(command);
    if (!mayPause) return this.#atOnce(command);

    const isRetryable = command.txnNumber !== undefined && !isInTransaction(command);
    const stopsAtError = command['ordered'] !== false || isInTransaction(command);
    let total = nothingDone(command);
    for (const [index, statement] of statements.entries()) {
      // By these ids the server recognizes the statements of a retry.
      const part = yield* this.#statement({ ...command, [list]: [statement], stmtIds: isRetryable ? [index] : undefined });
      total = added(total, part, index);
      if (!isOk(part) || (stopsAtError && part.writeErrors !== undefined)) break;
    }
    return total;
  }

  async #atOnce(command: Command): Promise<Reply> {
    const reply = await this.#setting.ask(command);
    if (isInTransaction(command) || !isConflict(reply)) return reply;
    throw new Refusal(
      `a write to '${collectionOf(command)}' that conflicts with a transaction on another collection`,
      'please report this',
    );
  }

  async *#statement(command: Command): Work {
    for (;;) {
      const reply = yield* isUpsert(onlyStatementOf(command)) ? this.#upsert(command) : this.#change(command);
      if (isInTransaction(command) || !isConflict(reply)) return reply;
      yield { kind: 'wait', blockers: this.#setting.writers() };
    }
  }

  async *#upsert(command: Command): Work {
    const { ask, newId } = this.#setting;
    const statement = onlyStatementOf(command);
    const search = await this.#search(command, 1);
    // The command itself reports a bad filter in its own way, unless the search has already aborted its transaction.
    if (!isOk(search)) return isInTransaction(command) ? search : ask(command);
    if (batchOf(search).length > 0) return yield* this.#change(command);

    const hasGap = !isInTransaction(command) && this.#gaps++ < GAPS_MAX;
    if (hasGap) yield { kind: 'gap' };
    const reply = await ask(changed(command, inserting(statement, newId)));
    return hasGap && isRetried(statement, failureOf(reply)) ? ask(command) : reply;
  }

  async *#change(command: Command): Work {
    const statement = onlyStatementOf(command);
    if (!isMany(statement) || this.#setting.writers().length === 0) return this.#setting.ask(command);
    const scan = new Scan();
    let total = nothingDone(command);
    for (;;) {
      const search = await this.#search(command, 0);
      if (!isOk(search)) return this.#setting.ask(command);
      for (const _id of scan.batches(batchOf(search), nameOf(command) === 'delete' ? DELETED_AT_ONCE : 1)) {
        const part = await this.#setting.ask(changed(command, { upsert: undefined, q: { $and: [statement.q, { _id }] } }));
        if (isConflict(part)) break;
        total = added(total, part, 0);
        if (failureOf(part) !== undefined) return total;
      }
      if (scan.isComplete) return total;
      yield { kind: 'wait', blockers: this.#setting.writers() };
    }
  }

  /** For the ids of the documents that its statement matches. @param limit 0 for all */
  #search(command: Command, limit: number): Promise<Reply> {
    const { q: filter, collation, hint } = onlyStatementOf(command);
    const { $db, lsid, txnNumber, autocommit } = command;
    const find = {
      find: collectionOf(command),
      filter,
      collation,
      hint,
      let: command['let'],
      projection: { _id: 1 },
      limit,
      $db,
    };
    // Only a scan needs the ids of records, which the Stable API does not have.
    const own = isInTransaction(command) ? { lsid, txnNumber, autocommit, ...apiOf(command) } : { showRecordId: true };
    return askForAll(this.#setting.ask, { ...find, ...own });
  }
}
