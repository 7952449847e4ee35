/**
 * The requests of a client to the cluster. Each takes one message there and one back. The server's part of a request runs in the world and
 * the client's part in the process that sent it, so a dead process receives no answer.
 */
import { type Bytes, type DatabaseError, databaseErrorCode as code, type Micros, type NodeId } from '../../core/ports.js';
import type { Incarnation, StreamMessage } from '../kernel/host.js';
import { DATABASE_ADDRESS, type DatabaseOperation } from '../../core/seams.js';
import { databaseError } from '../../database-client/codes.js';
import type { Waiter } from '../../database-client/connection.js';
import type { Scan, Stretch } from '../../database-client/scan.js';
import type { Committed, CommitPayload } from '../../database-client/commit.js';
import { OVERHEAD_BYTES, Request, type Client, type Requester, type Server } from './request.js';

/** A read fails after this time, when its read version is certainly too old. */
const READ_MICROS_MAX: Micros = 5_000_000;

/** The cluster's answer on the way to the client. */
export class Reply implements StreamMessage {
  readonly from = DATABASE_ADDRESS;
  readonly to: NodeId;
  readonly sender = undefined;
  readonly receiver: Incarnation;

  constructor(
    readonly request: Request,
    readonly bytes: number,
    /** The error that the cluster answers instead of a result. */
    readonly failure: DatabaseError | undefined,
  ) {
    this.to = request.from;
    this.receiver = request.sender;
  }

  arrived(): void {
    this.request.answer(this.failure);
  }

  /** Both ends notice a broken connection. Here the server notices it, and the client must too. */
  broken(): void {
    const { request } = this;
    request.database.host.after(0, request.sender, 'database connection broke', () => request.broken());
  }
}

export class ReadVersionRequest extends Request {
  #version = 0;

  constructor(
    attempt: Requester,
    readonly waiter: Waiter<number>,
  ) {
    super(attempt.database, attempt, 'read-version');
  }

  perform(cluster: Server): number {
    this.#version = cluster.readVersion();
    return OVERHEAD_BYTES;
  }

  protected answered(): void {
    this.waiter.resolve(this.#version);
  }

  protected failed(error: DatabaseError): void {
    this.waiter.reject(error);
  }
}

/** A request that waits for the read version of its transaction. */
export abstract class VersionedRequest extends Request {
  #version = 0;

  constructor(
    override readonly attempt: Requester,
    operation: DatabaseOperation,
  ) {
    super(attempt.database, attempt, operation);
  }

  get version(): number {
    return this.#version;
  }

  /** Sends the request with this read version. */
  ready(version: number): void {
    if (this.settled) return;
    this.#version = version;
    this.send();
  }
}

abstract class ReadRequest extends VersionedRequest {
  constructor(attempt: Requester) {
    super(attempt, 'read');
  }

  override get needsVersion(): number {
    return this.version;
  }

  protected override lost(): void {
    if (this.database.host.now() - this.attempt.versionAt > READ_MICROS_MAX) {
      this.abort(databaseError(code.transactionTooOld, 'the cluster was out of reach for that long'));
    } else {
      this.sendAgain();
    }
  }
}

export class GetRequest extends ReadRequest {
  #stored: Bytes | undefined;

  constructor(
    attempt: Requester,
    readonly key: string,
    readonly waiter: Waiter<Bytes | undefined>,
  ) {
    super(attempt);
  }

  override get bytes(): number {
    return OVERHEAD_BYTES + this.key.length;
  }

  perform(cluster: Server): number {
    this.#stored = cluster.get(this.key, this.version);
    return OVERHEAD_BYTES + (this.#stored?.length ?? 0);
  }

  protected answered(): void {
    this.waiter.resolve(this.#stored);
  }

  protected failed(error: DatabaseError): void {
    this.waiter.reject(error);
  }
}

/** Reads a range of the store, without the transaction's own writes. */
export class ScanRequest extends ReadRequest {
  #scan: Scan = { items: [], more: false };

  constructor(
    attempt: Requester,
    readonly stretch: Stretch,
    readonly reverse: boolean,
    readonly waiter: Waiter<Scan>,
  ) {
    super(attempt);
  }

  override get bytes(): number {
    return OVERHEAD_BYTES + this.stretch.begin.length + this.stretch.end.length;
  }

  perform(cluster: Server): number {
    const { begin, end, limits } = this.stretch;
    this.#scan = cluster.range(begin, end, limits, this.reverse, this.version);
    let bytes = OVERHEAD_BYTES;
    for (const { key, value } of this.#scan.items) bytes += key.length + value.length;
    return bytes;
  }

  protected answered(): void {
    this.waiter.resolve(this.#scan);
  }

  protected failed(error: DatabaseError): void {
    this.waiter.reject(error);
  }
}

/** Asks for figures about a range. They are not part of the transaction, so failures are tried again. */
abstract class RangeFigureRequest<T> extends Request {
  #figure: T | undefined;

  constructor(
    attempt: Requester,
    readonly begin: string,
    readonly end: string,
    readonly waiter: Waiter<T>,
  ) {
    super(attempt.database, attempt, 'read');
  }

  protected abstract ask(cluster: Server): T;

  override get bytes(): number {
    return OVERHEAD_BYTES + this.begin.length + this.end.length;
  }

  perform(cluster: Server): number {
    this.#figure = this.ask(cluster);
    return OVERHEAD_BYTES;
  }

  protected answered(): void {
    if (this.#figure !== undefined) this.waiter.resolve(this.#figure);
  }

  protected failed(error: DatabaseError): void {
    this.waiter.reject(error);
  }

  protected override refused(error: DatabaseError): void {
    if (error.retryable) this.sendAgain();
    else this.abort(error);
  }
}

/** Estimates the bytes in a range. */
export class SizeRequest extends RangeFigureRequest<number> {
  protected ask(cluster: Server): number {
    return cluster.estimateBytes(this.begin, this.end);
  }
}

/** Finds the keys at which a range can be split into chunks. */
export class SplitRequest extends RangeFigureRequest<readonly string[]> {
  constructor(
    attempt: Requester,
    begin: string,
    end: string,
    readonly chunkBytes: number,
    waiter: Waiter<readonly string[]>,
  ) {
    super(attempt, begin, end, waiter);
  }

  protected ask(cluster: Server): readonly string[] {
    return cluster.splitPoints(this.begin, this.end, this.chunkBytes);
  }
}

/**
 * A commit. If its connection breaks, the client does not know whether the commit happened, and it might still be on its way. The client
 * then sends a `FenceRequest`, and reports 1021 to the program only after the answer to it.
 */
export class CommitRequest extends VersionedRequest {
  #committed: Committed | undefined;
  /** Server: the outcome is final, so a fence need not prevent it. */
  decided = false;

  constructor(
    attempt: Requester,
    readonly payload: CommitPayload,
    readonly waiter: Waiter<Committed>,
  ) {
    super(attempt, 'commit');
  }

  override get bytes(): number {
    return OVERHEAD_BYTES + this.payload.bytes;
  }

  perform(cluster: Server): number | undefined {
    // A fence arrived first, so the client has already abandoned this commit.
    if (this.decided) return undefined;
    this.decided = true;
    this.#committed = cluster.commit(this.payload, this.version, this.sender);
    return OVERHEAD_BYTES;
  }

  /** Client: the commit cannot happen any more, but may have happened before. */
  unknown(): void {
    if (this.settled) return;
    this.database.host.emit(this.sender, { type: 'database', operation: 'commit', outcome: 'unknown', code: code.commitUnknownResult });
    this.abort(databaseError(code.commitUnknownResult));
  }

  protected answered(): void {
    if (this.#committed !== undefined) this.waiter.resolve(this.#committed);
  }

  protected failed(error: DatabaseError): void {
    this.waiter.reject(error);
  }

  protected override lost(): void {
    new FenceRequest(this).send();
  }
}

/**
 * Makes sure that a commit with an unknown outcome cannot happen later. For that purpose the client of FoundationDB commits a dummy
 * transaction that conflicts with the lost one, before it reports 1021. So a program that reads after 1021 sees the final outcome: a commit
 * that it does not find then will never appear. This request stands for that dummy transaction.
 */
class FenceRequest extends Request {
  constructor(readonly commit: CommitRequest) {
    super(commit.database, commit.attempt, 'commit');
  }

  perform(): number {
    this.commit.decided = true;
    return OVERHEAD_BYTES;
  }

  protected answered(): void {
    this.commit.unknown();
  }

  protected failed(error: DatabaseError): void {
    this.commit.abort(error);
  }

  /** The outcome of the commit is uncertain until this request succeeds, so it is sent again after every error. */
  protected override refused(): void {
    this.sendAgain();
  }
}

/** Waits in the cluster until a key differs from a value. */
export class WatchRequest extends Request {
  constructor(
    database: Client,
    readonly key: string,
    readonly expected: Bytes | undefined,
    readonly waiter: Waiter<void>,
  ) {
    super(database, undefined, 'watch');
  }

  override get bytes(): number {
    return OVERHEAD_BYTES + this.key.length + (this.expected?.length ?? 0);
  }

  perform(cluster: Server): number | undefined {
    return cluster.watch(this) ? OVERHEAD_BYTES : undefined;
  }

  protected answered(): void {
    this.waiter.resolve();
  }

  protected failed(error: DatabaseError): void {
    this.waiter.reject(error);
  }
}
