/** One attempt of a transaction on the embedded store. Its reads run at once, in a snapshot that the first of them takes. */
import type { Bytes, DatabaseError, KeyValue, Micros, Timer } from '../../core/ports.js';
import type { LazyError } from '../../database-client/codes.js';
import type { CommitPayload, Committed } from '../../database-client/commit.js';
import type { Session, Waiter } from '../../database-client/connection.js';
import type { ReadItem } from '../../database-client/read-cache.js';
import { isFull, type Scan, type Stretch } from '../../database-client/scan.js';
import { ITEM_BYTES } from '../../database-client/sizes.js';
import { changeOf } from './change.js';
import { keyOf, nameOf, rangeOf } from './key-order.js';
import { type Snapshot, tooOld, VERSION_LIFE_MICROS } from './snapshots.js';
import type { TransactionStore } from './transaction-store.js';

/** Items after which reads let other work of the process run, such as the renewal of leases. */
const ITEMS_A_TURN = 4_096;
/** A long value counts as one more item for each so many bytes. */
const BYTES_AN_ITEM = 4_096;

export class EmbeddedSession implements Session {
  version: number | undefined;
  readonly #store: TransactionStore;
  readonly #startTimeoutTimer: () => Timer | undefined;
  readonly #reserveShare: () => number;
  /** Rejects the requests without an outcome. */
  readonly #pending = new Set<(error: DatabaseError) => void>();
  #held: Snapshot | undefined;
  #heldSince: Micros = 0;
  #itemsInTurn = 0;
  #ending: LazyError | undefined;

  constructor(store: TransactionStore, startTimeoutTimer: () => Timer | undefined, reserveShare: () => number) {
    this.#reserveShare = reserveShare;
    this.#store = store;
    this.#startTimeoutTimer = startTimeoutTimer;
  }

  get hasVersion(): boolean {
    return this.version !== undefined;
  }

  async getVersion(): Promise<number> {
    return this.version ?? this.#snapshot().version;
  }

  setVersion(version: number): void {
    this.version = version;
  }

  get(key: string, waiter: Waiter<Bytes | undefined>): void {
    this.#serve(waiter, async () => {
      if (this.#itemsInTurn >= ITEMS_A_TURN) await this.#pause();
      const value = this.#store.records.get(keyOf(key), this.#snapshot().lmdb);
      this.#count(value);
      return value;
    });
  }

  scan({ begin, end, limits }: Stretch, reverse: boolean, waiter: Waiter<Scan>): void {
    this.#serve(waiter, async () => {
      if (this.#itemsInTurn >= ITEMS_A_TURN) await this.#pause();
      const items: ReadItem[] = [];
      let bytes = 0;
      for (const { key, value } of this.#store.records.scan(rangeOf([begin, end]), reverse, this.#snapshot().lmdb)) {
        items.push({ key: nameOf(key), value });
        bytes += ITEM_BYTES + key.length + value.length;
        this.#count(value);
        if (isFull(limits, items.length, bytes)) return { items, more: true };
      }
      return { items, more: false };
    });
  }

  /** FoundationDB estimates this from a sample. Here it is exact. */
  estimateBytes(begin: string, end: string, waiter: Waiter<number>): void {
    this.#serve(waiter, async () => {
      let bytes = 0;
      await this.#eachNewest(begin, end, ({ key, value }) => void (bytes += key.length + value.length));
      return bytes;
    });
  }

  splitPoints(begin: string, end: string, chunkBytes: number, waiter: Waiter<readonly string[]>): void {
    this.#serve(waiter, async () => {
      const points: string[] = [];
      let bytes = 0;
      await this.#eachNewest(begin, end, ({ key, value }) => {
        if (bytes >= chunkBytes) {
          points.push(nameOf(key));
          bytes = 0;
        }
        bytes += key.length + value.length;
      });
      return points;
    });
  }

  commit(payload: CommitPayload, waiter: Waiter<Committed>): void {
    this.#serve(waiter, async () => {
      const timeout = this.#startTimeoutTimer();
      try {
        const change = changeOf(payload, () => this.#snapshot().version);
        const { version } = await this.#store.commit({
          ...change,
          reserveShare: this.#reserveShare(),
          wanted: () => this.#ending === undefined,
        });
        return { version, order: 0 };
      } finally {
        timeout?.cancel();
        this.#release();
      }
    });
  }

  commitNothing(waiter: Waiter<void>): void {
    this.#serve(waiter, async () => this.#release());
  }

  abandon(ending: LazyError): void {
    this.#ending = ending;
    for (const reject of this.#pending) reject(ending.error);
    this.#release();
  }

  /** The outcome arrives after the caller's turn, so a cancellation in that turn still rejects the request. */
  #serve<T>(waiter: Waiter<T>, work: () => Promise<T>): void {
    const reject = (error: DatabaseError): void => void (this.#pending.delete(reject) && waiter.reject(error));
    this.#pending.add(reject);
    // A request that has waited for another may begin after the store was closed.
    const closed = this.#store.closedError();
    const outcome = closed === undefined ? work() : Promise.reject(closed);
    outcome.then((result) => this.#pending.delete(reject) && waiter.resolve(result), reject);
  }

  /** Throws 1007 when the read version is too old, and 1009 when it lies ahead. */
  #snapshot(): Snapshot {
    if (this.#held === undefined) {
      this.#held = this.version === undefined ? this.#store.snapshots.newest() : this.#store.snapshots.at(this.version);
      this.#heldSince = this.#held.takenAt;
      this.version = this.#held.version;
    } else if (this.#store.clock.monotonicMicros() - this.#heldSince >= VERSION_LIFE_MICROS) throw tooOld();
    return this.#held;
  }

  #count(value: Bytes | undefined): void {
    this.#itemsInTurn += 1 + Math.floor((value?.length ?? 0) / BYTES_AN_ITEM);
  }

  #release(): void {
    if (this.#held !== undefined) this.#store.snapshots.release(this.#held);
    this.#held = undefined;
  }

  /** Throws when the attempt has ended meanwhile. */
  async #pause(): Promise<void> {
    const timeout = this.#startTimeoutTimer();
    await this.#store.clock.sleep(0);
    timeout?.cancel();
    this.#itemsInTurn = 0;
    const failure = this.#ending?.error ?? this.#store.closedError();
    if (failure !== undefined) throw failure;
  }

  /** Visits the newest stored items, independent of the transaction. */
  async #eachNewest(begin: string, end: string, visit: (item: KeyValue) => void): Promise<void> {
    const { records, snapshots } = this.#store;
    const snapshot = snapshots.newest();
    try {
      for (const item of records.scan(rangeOf([begin, end]), false, snapshot.lmdb)) {
        visit(item);
        if (++this.#itemsInTurn >= ITEMS_A_TURN) await this.#pause();
      }
    } finally {
      snapshots.release(snapshot);
    }
  }
}
