/** The database client of one incarnation of a process: its connection to the cluster, its requests and its watches. */
import {
  type Bytes,
  type Database,
  type DatabaseError,
  databaseErrorCode as code,
  type Micros,
  type Random,
  type Transaction,
  type TransactionOptions,
} from '../../core/ports.js';
import type { Host, Incarnation, StreamLink } from '../kernel/host.js';
import { databaseError } from '../../database-client/codes.js';
import type { Cancellable, Connection, Session, Waiter } from '../../database-client/connection.js';
import { ClientTransaction } from '../../database-client/transaction.js';
import type { Client, Request, Server } from './request.js';
import { WatchRequest } from './requests.js';
import { SimSession } from './session.js';

export class SimDatabase implements Database, Client, Connection {
  readonly outstanding = new Set<Request>();
  readonly watches = new Set<Cancellable>();
  #random: Random | undefined;
  #closed = false;

  constructor(
    readonly host: Host,
    readonly link: StreamLink,
    readonly cluster: Server,
    readonly owner: Incarnation,
  ) {}

  transaction(options: TransactionOptions = {}): Transaction {
    if (this.#closed) throw databaseError(code.clientInvalidOperation, `the database of ${this.owner.node} is closed`);
    return new ClientTransaction(this, options);
  }

  close(): Promise<void> {
    this.#closed = true;
    for (const watch of this.watches) watch.cancel();
    const error = databaseError(code.transactionCancelled, `the database of ${this.owner.node} was closed`);
    for (const request of this.outstanding) request.abort(error);
    return Promise.resolve();
  }

  closedError(): DatabaseError | undefined {
    return this.#closed ? databaseError(code.transactionCancelled, `the database of ${this.owner.node} is closed`) : undefined;
  }

  openSession(): Session {
    return new SimSession(this);
  }

  watch(key: string, expected: Bytes | undefined, waiter: Waiter<void>): (error: DatabaseError) => void {
    const request = new WatchRequest(this, key, expected, waiter);
    request.send();
    return (error) => {
      request.abort(error);
      this.cluster.forget(request);
    };
  }

  backOff(micros: Micros, callback: () => void): Cancellable {
    return this.host.after(micros, this.owner, 'database back-off', callback);
  }

  startTimeout(micros: Micros, expire: () => void): Cancellable {
    return this.host.after(micros, this.owner, 'database time-out', expire);
  }

  /** The random stream of this client. */
  random(): Random {
    this.#random ??= this.host.random(`database/${this.owner.node}/${this.owner.incarnation}`);
    return this.#random;
  }
}
