/** A request of a client to the cluster, and what it needs of both. It takes one message there and one back. */
import type { Bytes, DatabaseError, Micros, NodeId, Random } from '../../core/ports.js';
import type { Host, Incarnation, StreamLink, StreamMessage } from '../kernel/host.js';
import { DATABASE_ADDRESS, type DatabaseOperation } from '../../core/seams.js';
import type { CommitPayload, Committed } from '../../database-client/commit.js';
import type { Scan, ScanLimits } from '../../database-client/scan.js';

/** Bytes of a message besides keys and values. */
export const OVERHEAD_BYTES = 64;

/** Shortest and longest wait before a request is sent again after its connection broke. */
const RECONNECT_MICROS_MIN: Micros = 10_000;

const RECONNECT_MICROS_MAX: Micros = 1_000_000;

/** A request to the cluster, until it is answered or aborted. */
export abstract class Request implements StreamMessage {
  readonly from: NodeId;
  readonly to = DATABASE_ADDRESS;
  readonly sender: Incarnation;
  readonly receiver = undefined;
  #settled = false;
  #breaks = 0;

  constructor(
    readonly database: Client,
    /** The attempt that it belongs to. Undefined if it outlives its transaction. */
    readonly attempt: Requester | undefined,
    readonly operation: DatabaseOperation,
  ) {
    this.from = database.owner.node;
    this.sender = database.owner;
    database.outstanding.add(this);
  }

  get settled(): boolean {
    return this.#settled;
  }

  get bytes(): number {
    return OVERHEAD_BYTES;
  }

  /** The version that the server must have reached to answer. */
  get needsVersion(): number {
    return 0;
  }

  /** Server: carries out the request and returns the length of the answer. Undefined if the answer is sent later or never. */
  abstract perform(cluster: Server): number | undefined;
  /** Client: the answer has arrived. */
  protected abstract answered(): void;
  /** Client: the request has failed with this error. */
  protected abstract failed(error: DatabaseError): void;

  send(): void {
    this.database.link.send(this);
  }

  arrived(): void {
    this.database.cluster.receive(this);
  }

  broken(): void {
    if (!this.#settled) this.lost();
  }

  /** Client: the cluster has answered, with or without an error. */
  answer(failure: DatabaseError | undefined): void {
    if (this.#settled) return;
    if (failure !== undefined) this.refused(failure);
    else if (this.settle()) this.answered();
  }

  /** Client: the answer is no longer needed. */
  abort(error: DatabaseError): void {
    if (this.settle()) this.failed(error);
  }

  /** The cluster answered with an error. */
  protected refused(error: DatabaseError): void {
    this.abort(error);
  }

  /** The connection broke before the answer arrived. A request that changes nothing is sent again. */
  protected lost(): void {
    this.sendAgain();
  }

  protected sendAgain(): void {
    const most = Math.min(RECONNECT_MICROS_MAX, RECONNECT_MICROS_MIN * 2 ** Math.min(this.#breaks++, 10));
    const wait = this.database.random().between(most >> 1, most);
    this.database.host.after(wait, this.sender, 'database reconnects', () => {
      if (!this.#settled) this.send();
    });
  }

  /** True the first time. */
  protected settle(): boolean {
    if (this.#settled) return false;
    this.#settled = true;
    this.database.outstanding.delete(this);
    return true;
  }
}

/** The cluster, as requests and clients use it. `cluster.ts` implements it. */
export interface Server {
  receive(request: Request): void;
  readVersion(): number;
  get(key: string, version: number): Bytes | undefined;
  range(begin: string, end: string, limits: ScanLimits, reverse: boolean, version: number): Scan;
  estimateBytes(begin: string, end: string): number;
  splitPoints(begin: string, end: string, chunkBytes: number): readonly string[];
  commit(payload: CommitPayload, readVersion: number, owner: Incarnation): Committed;
  commitNothing(owner: Incarnation, outcome: { resolve(): void; reject(error: DatabaseError): void }): void;
  watch(request: Request): boolean;
  forget(request: Request): void;
}

/** The database client of one process. `database.ts` implements it. */
export interface Client {
  readonly host: Host;
  readonly link: StreamLink;
  readonly cluster: Server;
  readonly owner: Incarnation;
  /** Requests without an outcome. */
  readonly outstanding: Set<Request>;
  random(): Random;
}

/** The attempt of a transaction that waits for a request. `session.ts` implements it. */
export interface Requester {
  readonly database: Client;
  /** When its read version arrived. */
  readonly versionAt: Micros;
}
