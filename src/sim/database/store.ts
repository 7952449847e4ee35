/**
 * The stored data, in every version that a reader may still use. Each key has its newest value and a list of older ones. A queue of
 * superseded versions says what to delete when they are too old to be read. So pruning costs a constant share of each write and never scans
 * the store.
 */
import type { Bytes } from '../../core/ports.js';
import { ITEM_BYTES } from '../../database-client/sizes.js';
import type { ReadItem } from '../../database-client/read-cache.js';
import { isFull, type Scan, type ScanLimits } from '../../database-client/scan.js';
import { OrderedIndex } from './ordered-index.js';

const SAMPLE_FACTOR = 250;
const SAMPLE_OVERHEAD_BYTES = 100;
/** Number of results of `hashOf`. Products with sizes stay exact integers. */
const HASHES = 2 ** 24;

interface Superseded {
  readonly version: number;
  readonly value: Bytes | undefined;
}

class Entry {
  /** Oldest first. No reader can reach the first `dropped` any more. */
  older: Superseded[] | undefined;
  dropped = 0;

  constructor(
    readonly key: string,
    public version: number,
    public value: Bytes | undefined,
  ) {}

  at(version: number): Bytes | undefined {
    if (this.version <= version) return this.value;
    const { older } = this;
    if (older === undefined) return undefined;
    let [low, high] = [this.dropped, older.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((older[middle] as Superseded).version <= version)
        low = middle + 1; // between the bounds
      else high = middle;
    }
    return low === this.dropped ? undefined : older[low - 1]?.value;
  }

  /** Deletes values that were superseded at `version` or before. */
  drop(version: number): void {
    const { older } = this;
    if (older === undefined) return;
    while ((older[this.dropped]?.version ?? version) < version) this.dropped++;
    if (this.dropped === older.length) {
      this.older = undefined;
      this.dropped = 0;
    } else if (this.dropped > 32 && this.dropped * 2 > older.length) {
      older.splice(0, this.dropped);
      this.dropped = 0;
    }
  }
}

/** A version that superseded another one, or cleared its key. */
interface Prunable {
  readonly version: number;
  readonly entry: Entry;
}

export class Store {
  readonly #index = new OrderedIndex<Entry>();
  /** In the order of versions. The first `#pruned` are done. */
  #prunable: Prunable[] = [];
  #pruned = 0;

  /** Number of keys, including cleared ones that a reader may still see. */
  get size(): number {
    return this.#index.size;
  }

  get(key: string, version: number): Bytes | undefined {
    return this.#index.get(key)?.at(version);
  }

  newest(key: string): Bytes | undefined {
    return this.#index.get(key)?.value;
  }

  /**
   * Writes at a version that is not below any earlier one. Undefined clears the key. The bytes are not copied, so callers must not change
   * them.
   */
  set(key: string, value: Bytes | undefined, version: number): void {
    const entry = this.#index.get(key);
    if (entry === undefined) {
      if (value !== undefined) this.#index.insert(new Entry(key, version, value));
      return;
    }
    this.#write(entry, value, version);
  }

  clearRange(begin: string, end: string, version: number): void {
    this.#index.forward(begin, end, (entry) => {
      this.#write(entry, undefined, version);
      return true;
    });
  }

  range(begin: string, end: string, limits: ScanLimits, reverse: boolean, version: number): Scan {
    const items: ReadItem[] = [];
    let bytes = 0;
    let more = false;
    const visit = (entry: Entry): boolean => {
      const value = entry.at(version);
      if (value === undefined) return true;
      items.push({ key: entry.key, value });
      bytes += ITEM_BYTES + entry.key.length + value.length;
      more = isFull(limits, items.length, bytes);
      return !more;
    };
    if (begin < end) {
      if (reverse) this.#index.backward(begin, end, visit);
      else this.#index.forward(begin, end, visit);
    }
    return { items, more };
  }

  /**
   * Visits a sample of the newest items in order, with the bytes that each stands for. An item is in the sample with a probability that grows
   * with its size; the hash of its key decides. The figures are those of FoundationDB's storage servers.
   */
  sample(begin: string, end: string, visit: (key: string, bytes: number) => void): void {
    this.#index.forward(begin, end, ({ key, value }) => {
      if (value === undefined) return true;
      const bytes = key.length + value.length;
      const represented = SAMPLE_FACTOR * (key.length + SAMPLE_OVERHEAD_BYTES);
      if (bytes >= represented) visit(key, bytes);
      else if (hashOf(key) * represented < bytes * HASHES) visit(key, represented);
      return true;
    });
  }

  /** Deletes what no reader at `oldest` or later can see. */
  prune(oldest: number): void {
    for (;;) {
      const next = this.#prunable[this.#pruned];
      if (next === undefined || next.version > oldest) break;
      this.#pruned++;
      const { entry, version } = next;
      entry.drop(version);
      if (entry.version === version && entry.value === undefined && this.#index.get(entry.key) === entry) this.#index.remove(entry.key);
    }
    if (this.#pruned > 1024 && this.#pruned * 2 > this.#prunable.length) {
      this.#prunable = this.#prunable.slice(this.#pruned);
      this.#pruned = 0;
    }
  }

  #write(entry: Entry, value: Bytes | undefined, version: number): void {
    if (value === undefined && entry.value === undefined) return;
    if (entry.version !== version) {
      entry.older ??= [];
      entry.older.push({ version: entry.version, value: entry.value });
      entry.version = version;
      this.#prunable.push({ version, entry });
    } else if (value === undefined) {
      // Created and cleared at one version: this supersedes nothing, but the entry itself must be deleted later.
      this.#prunable.push({ version, entry });
    }
    entry.value = value;
  }
}

/** The upper 24 bits of the FNV-1a hash. */
function hashOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return hash >>> 8;
}
