/** The database as the nodes of a drill see it. It counts their transactions, and lets a step decide what becomes of each commit. */
import {
  type Bytes,
  type Database,
  DatabaseError,
  databaseErrorCode,
  type Micros,
  type NodeId,
  type Platform,
  type ProgramEvent,
  type ReadTransaction,
  type Transaction,
  transact,
} from '../../../src/core/ports.js';
import { span } from '../../../src/kelpie/storage/keys.js';
import { readRange } from '../../../src/kelpie/storage/store.js';
import { utf8 } from '../../../src/kelpie/values/json.js';
import { keyText } from '../../shared/audit/key-patterns.js';
import type { Troubles } from './troubles.js';

export interface Commit {
  readonly node: NodeId;
  /** The keys that it sets, as strings. */
  readonly keys: readonly string[];
  /** See `Transaction.useReserve`. */
  readonly reserveShare: number;
  send(): Promise<void>;
}

const OUTAGE_MICROS: Micros = 300_000;
const KEYS_MAX = 10_000;

export function overriding<T extends object>(inner: T, own: Partial<T>): T {
  const get = (_: T, name: string | symbol): unknown => {
    const value: unknown = Reflect.get(name in own ? own : inner, name);
    return typeof value === 'function' ? value.bind(inner) : value;
  };
  return new Proxy(inner, { get });
}

export const lostResponse = (): DatabaseError => new DatabaseError(databaseErrorCode.commitUnknownResult, 'the response was lost');

export function clearStore(database: Database): Promise<void> {
  const { begin, end } = span(utf8('kelpie/'));
  return transact(database, async (transaction) => transaction.clearRange(begin, end));
}

export class Store {
  /** How many the nodes have begun. */
  transactions = 0;
  /** Nodes whose requests time out. */
  readonly cutOff = new Set<NodeId>();
  /** Takes the place of each commit that sets a key. */
  onCommit: ((commit: Commit) => Promise<void>) | undefined;
  readonly #database: Database;
  readonly #troubles: Troubles;

  /** @param database that of the drill itself */
  constructor(database: Database, troubles: Troubles) {
    this.#troubles = troubles;
    this.#database = database;
  }

  get(key: Bytes): Promise<Bytes | undefined> {
    return transact(this.#database, (transaction) => transaction.get(key));
  }

  /** Undefined deletes the key. */
  set(key: Bytes, value: Bytes | undefined): Promise<void> {
    this.#troubles.begin('damage', `${value === undefined ? 'deletes' : 'overwrites'} the record ${keyText(key)}`);
    return transact(this.#database, async (transaction) => (value === undefined ? transaction.clear(key) : transaction.set(key, value)));
  }

  async keys(prefix: Bytes | string): Promise<readonly Bytes[]> {
    const { begin, end } = span(typeof prefix === 'string' ? utf8(prefix) : prefix);
    const items = await transact(this.#database, (transaction) => readRange(transaction, begin, end, KEYS_MAX));
    return items.map(({ key }) => key);
  }

  /** The next commit whose keys match is applied, and its node does not learn that. */
  loseResponse(matches: (keys: readonly string[]) => boolean): void {
    this.onCommit = async ({ keys, send }) => {
      await send();
      if (!matches(keys)) return;
      this.onCommit = undefined;
      throw lostResponse();
    };
  }

  seenFrom(platform: Platform): Database {
    return overriding(platform.database, {
      transaction: (options) => {
        this.transactions += 1;
        return this.#watched(platform.database.transaction(options), platform);
      },
    });
  }

  async #reach({ node, clock }: Platform): Promise<void> {
    if (!this.cutOff.has(node)) return;
    this.#troubles.note('database', `keeps ${node} from the database`);
    await clock.sleep(OUTAGE_MICROS);
    throw new DatabaseError(databaseErrorCode.transactionTimedOut, 'the database cannot be reached');
  }

  #reads(inner: ReadTransaction, platform: Platform): Pick<ReadTransaction, 'get' | 'getRange'> {
    return {
      get: (key) => this.#reach(platform).then(() => inner.get(key)),
      getRange: async (begin, end, options) => {
        await this.#reach(platform);
        const page = await inner.getRange(begin, end, options);
        // FoundationDB may end a page anywhere.
        const isCut = page.items.length > 1 && platform.random.chance(1, 2);
        return isCut ? { items: page.items.slice(0, platform.random.between(1, page.items.length - 1)), more: true } : page;
      },
    };
  }

  #watched(inner: Transaction, platform: Platform): Transaction {
    let keys: string[] = [];
    let reserveShare = 0;
    return overriding(inner, {
      ...this.#reads(inner, platform),
      snapshot: overriding(inner.snapshot, this.#reads(inner.snapshot, platform)),
      useReserve: (share) => void (reserveShare = share),
      set(key, value) {
        keys.push(keyText(key));
        inner.set(key, value);
      },
      onError(error) {
        keys = [];
        return inner.onError(error);
      },
      commit: async () => {
        const send = (): Promise<void> => this.#reach(platform).then(() => inner.commit());
        if (this.onCommit === undefined || keys.length === 0) return send();
        this.#troubles.note('database', `intercepts a commit of ${platform.node}`);
        try {
          await this.onCommit({ node: platform.node, keys, reserveShare, send });
        } catch (error) {
          const code = error instanceof DatabaseError ? error.code : 0;
          if (code === databaseErrorCode.ioError)
            this.#troubles.note('full store', `refuses a commit of ${platform.node}, as a full store does`);
          // As the simulated database reports its own errors.
          platform.tracer.emit({ type: 'database', operation: 'commit', outcome: 'failed', code } as ProgramEvent);
          throw error;
        }
      },
    });
  }
}
