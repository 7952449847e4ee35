/** The database client of one incarnation of a process: its connection to the cluster, its requests and its watches. */
import { type Database, databaseErrorCode as code, type Random, type Transaction, type TransactionOptions } from '../../core/ports.js';
import type { Host, Incarnation, StreamLink } from '../host.js';
import { databaseError } from './codes.js';
import { SimTransaction } from './transaction.js';
import type { Client, Request, Server } from './request.js';

export class SimDatabase implements Database, Client {
  readonly outstanding = new Set<Request>();
  readonly watches = new Set<{ cancel(): void }>();
  #random: Random | undefined;
  #closed = false;

  constructor(
    readonly host: Host,
    readonly link: StreamLink,
    readonly cluster: Server,
    readonly owner: Incarnation,
  ) {}

  get closed(): boolean {
    return this.#closed;
  }

  transaction(options: TransactionOptions = {}): Transaction {
    if (this.#closed) throw databaseError(code.clientInvalidOperation, `the database of ${this.owner.node} is closed`);
    return new SimTransaction(this, options);
  }

  close(): Promise<void> {
    this.#closed = true;
    for (const watch of this.watches) watch.cancel();
    const error = databaseError(code.transactionCancelled, `the database of ${this.owner.node} was closed`);
    for (const request of this.outstanding) request.abort(error);
    return Promise.resolve();
  }

  /** The random stream of this client. */
  random(): Random {
    this.#random ??= this.host.random(`database/${this.owner.node}/${this.owner.incarnation}`);
    return this.#random;
  }
}
