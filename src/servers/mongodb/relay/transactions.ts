/** The open transactions of a run. Each belongs to a logical session, and so outlives the connections that it has used. */
import type { Long } from 'bson';
import type { Party } from '../../lockstep/relay.js';
import type { Document } from '../bson.js';
import { apiOf, type Command, isOk } from '../commands.js';
import type { Mongod } from './mongod.js';

export interface Transaction {
  readonly number: number;
  readonly lsid: Command['lsid'];
  readonly txnNumber: Long | undefined;
  readonly api: Document;
  /** The connection of its latest command. */
  session: number;
  /** The namespaces on which it has a lock: all that it has read or written. */
  readonly locked: Set<string>;
  readonly written: Set<string>;
}

export const partyOf = ({ session, number }: Transaction): Party => ({ session, transaction: number });

const keyOf = ({ lsid }: Pick<Command, 'lsid'>): string => lsid?.id.toString('hex') ?? '';

export class Transactions {
  /** Whether one has ended, so that waiting commands should try again. The caller resets it. */
  hasReleased = false;
  /** Those that have ended without a command of their client. The caller takes them. */
  readonly abandoned: Party[] = [];
  readonly #server: Mongod;
  readonly #open = new Map<string, Transaction>();
  #count = 0;

  constructor(server: Mongod) {
    this.#server = server;
  }

  get open(): readonly Transaction[] {
    return [...this.#open.values()];
  }

  /** The transaction in which a command runs. A higher number in its logical session ends the previous one. */
  async enter(command: Command, session: number): Promise<Transaction | undefined> {
    const { lsid, txnNumber, startTransaction } = command;
    if (txnNumber === undefined) return undefined;
    const previous = this.#open.get(keyOf(command));
    if (previous !== undefined && Number(txnNumber) < Number(previous.txnNumber)) return undefined;
    if (previous !== undefined && Number(txnNumber) === Number(previous.txnNumber)) return Object.assign(previous, { session });
    if (previous !== undefined) await this.abandon(previous);
    if (startTransaction !== true) return undefined;

    const transaction: Transaction = {
      number: ++this.#count,
      lsid,
      txnNumber,
      api: apiOf(command),
      session,
      locked: new Set(),
      written: new Set(),
    };
    this.#open.set(keyOf(command), transaction);
    return transaction;
  }

  isOpen(transaction: Transaction): boolean {
    return this.#open.get(keyOf(transaction)) === transaction;
  }

  /** The server has ended it. */
  forget(transaction: Transaction): void {
    this.#open.delete(keyOf(transaction));
    this.hasReleased = true;
  }

  /** Most errors abort a transaction, but not those that the server finds while it parses a command. */
  async checkAfterError(transaction: Transaction, $db: string): Promise<void> {
    const { lsid, txnNumber, api } = transaction;
    const reply = await this.#server.ask({ find: 'kelpie-dst-probe', $db, lsid, txnNumber, autocommit: false, ...api });
    if (!isOk(reply)) await this.abort(transaction);
  }

  async abort(transaction: Transaction): Promise<void> {
    const { lsid, txnNumber, api } = transaction;
    await this.#server.ask({ abortTransaction: 1, $db: 'admin', lsid, txnNumber, autocommit: false, ...api });
    this.forget(transaction);
  }

  async abandon(transaction: Transaction): Promise<void> {
    await this.abort(transaction);
    this.abandoned.push(partyOf(transaction));
  }

  async abortAll(): Promise<void> {
    for (const transaction of this.open) await this.abort(transaction);
    await this.#server.failOnConflict(false);
  }
}
