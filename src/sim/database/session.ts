/** The requests of one attempt. The first of them fetches the read version, and all wait until it has arrived. */
import type { Bytes, DatabaseError, Micros } from '../../core/ports.js';
import type { LazyError } from '../../database-client/codes.js';
import type { CommitPayload, Committed } from '../../database-client/commit.js';
import type { Session, Waiter } from '../../database-client/connection.js';
import type { Scan, Stretch } from '../../database-client/scan.js';
import type { Client, Requester } from './request.js';
import {
  CommitRequest,
  GetRequest,
  ReadVersionRequest,
  ScanRequest,
  SizeRequest,
  SplitRequest,
  type VersionedRequest,
} from './requests.js';

export class SimSession implements Session, Requester {
  version: number | undefined;
  versionAt: Micros = 0;
  #failure: DatabaseError | undefined;
  #isRequested = false;
  #waiters: Waiter<number>[] | undefined;
  #requests: VersionedRequest[] | undefined;

  constructor(readonly database: Client) {}

  get hasVersion(): boolean {
    return this.version !== undefined || this.#isRequested;
  }

  getVersion(): Promise<number> {
    if (this.version !== undefined) return Promise.resolve(this.version);
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#requestVersion();
    return new Promise((resolve, reject) => {
      this.#waiters ??= [];
      this.#waiters.push({ resolve, reject });
    });
  }

  setVersion(version: number): void {
    this.version = version;
    this.versionAt = this.database.host.now();
    const [waiters, requests] = this.#takeWaiting();
    if (requests !== undefined) for (const request of requests) request.ready(version);
    if (waiters !== undefined) for (const { resolve } of waiters) resolve(version);
  }

  get(key: string, waiter: Waiter<Bytes | undefined>): void {
    this.#send(new GetRequest(this, key, waiter));
  }

  scan(stretch: Stretch, reverse: boolean, waiter: Waiter<Scan>): void {
    this.#send(new ScanRequest(this, stretch, reverse, waiter));
  }

  estimateBytes(begin: string, end: string, waiter: Waiter<number>): void {
    new SizeRequest(this, begin, end, waiter).send();
  }

  splitPoints(begin: string, end: string, chunkBytes: number, waiter: Waiter<readonly string[]>): void {
    new SplitRequest(this, begin, end, chunkBytes, waiter).send();
  }

  commit(payload: CommitPayload, waiter: Waiter<Committed>): void {
    this.#send(new CommitRequest(this, payload, waiter));
  }

  commitNothing(waiter: Waiter<void>): void {
    this.database.cluster.commitNothing(this.database.owner, waiter);
  }

  abandon(ending: LazyError): void {
    if (this.version === undefined && this.#isRequested) this.#fail(ending.error);
    for (const request of this.database.outstanding) if (request.attempt === this) request.abort(ending.error);
  }

  /** Sends the request as soon as the version is known. */
  #send(request: VersionedRequest): void {
    if (this.version !== undefined) return request.ready(this.version);
    if (this.#failure !== undefined) return request.abort(this.#failure);
    this.#requests ??= [];
    this.#requests.push(request);
    this.#requestVersion();
  }

  #fail(error: DatabaseError): void {
    this.#failure = error;
    const [waiters, requests] = this.#takeWaiting();
    if (requests !== undefined) for (const request of requests) request.abort(error);
    if (waiters !== undefined) for (const { reject } of waiters) reject(error);
  }

  #requestVersion(): void {
    if (this.#isRequested) return;
    this.#isRequested = true;
    new ReadVersionRequest(this, { resolve: (version) => this.setVersion(version), reject: (error) => this.#fail(error) }).send();
  }

  #takeWaiting(): readonly [waiters: Waiter<number>[] | undefined, requests: VersionedRequest[] | undefined] {
    const waiting = [this.#waiters, this.#requests] as const;
    this.#waiters = undefined;
    this.#requests = undefined;
    return waiting;
  }
}
