/**
 * One file: the content that readers see (the cache), the content after a power loss (the platter), and the list of operations in between.
 * A sync applies whole operations to the platter. A crash applies as much of each as its fate says.
 */
import type { Random } from '../../core/ports.js';
import type { DurableFile } from '../../core/witness.js';
import type { Attributes } from './attributes.js';
import { Content, PAGE_BYTES, type Page, pageBytes, SECTOR_BYTES } from './pages.js';

/** Most bytes of unsynced sectors. Beyond this the cache writes back by itself, as an operating system does. */
const DIRTY_BYTES_MAX = 16 * 1024 * 1024;

/** A change that may not have reached the platter. */
export type DataOperation = DataWrite | DataTruncate;

export interface DataWrite {
  readonly kind: 'write';
  readonly sequence: number;
  /** The first sector it touches. */
  readonly sector: number;
  /** The cached content of all touched sectors immediately after the write, because a platter writes whole sectors. */
  readonly image: Uint8Array;
  /** Offset of its end. */
  readonly end: number;
  /** Length of the file before and after it. */
  readonly lengthBefore: number;
  readonly lengthAfter: number;
  /** Where its bytes reach the platter: in place, nowhere (a phantom), or elsewhere (misdirected). */
  readonly lands: 'in-place' | 'nowhere' | readonly Stray[];
}

export interface DataTruncate {
  readonly kind: 'truncate';
  readonly sequence: number;
  readonly length: number;
}

/** Bytes that reach the wrong place. */
export interface Stray {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** The part of one operation that survives a crash. */
export interface Fate {
  /** For a write, which of its sectors reached the platter. */
  readonly sectors: readonly boolean[];
  /** The file length that reached the platter with it; undefined if none did. A truncation without a length is lost. */
  readonly length: number | undefined;
}

/** How a write is damaged on its way to the platter. */
export type WriteDamage = { readonly kind: 'phantom' } | { readonly kind: 'misdirect'; readonly pages: number };

export class SimulatedFile {
  readonly kind = 'file';
  /** Names in the cached tree. */
  links = 0;
  /** Open handles. A file without names exists while it is open. */
  opens = 0;
  attributes: Attributes | undefined;
  /** Whether programs have opened it only to append, as they open a log. Undefined before the first time. */
  isAppendOnly: boolean | undefined;

  #cached: Content;
  #platter: Content;
  /** Each page from before its latest change on the platter; undefined if it did not exist. */
  readonly #before: Map<number, Page | undefined>;
  #pending: DataOperation[] = [];
  #pendingBytes = 0;
  #sequence = 0;
  #revision: object | undefined;

  constructor() {
    this.#cached = new Content();
    this.#platter = new Content();
    this.#before = new Map();
  }

  get length(): number {
    return this.#cached.length;
  }

  /** Space that the file takes, as `du` counts it. Holes take none. */
  get bytesUsed(): number {
    return this.#cached.pages.size * PAGE_BYTES;
  }

  /** Number of the latest operation. A sync that begins now includes it. */
  get sequence(): number {
    return this.#sequence;
  }

  get pending(): readonly DataOperation[] {
    return this.#pending;
  }

  /** What is on the platter. */
  durable(path: string): DurableFile {
    const platter = this.#platter;
    return { path, revision: (this.#revision ??= {}), read: () => platter.read(0, platter.length) };
  }

  missingPages(offset: number, length: number): number {
    return this.#cached.missingPages(offset, length);
  }

  read(offset: number, length: number): Uint8Array {
    return this.#cached.read(offset, length);
  }

  /** Like `read`, but clean pages have the content from before their latest change on the platter. */
  readStale(offset: number, length: number): Uint8Array {
    const dirty = this.#dirtyPages();
    return this.#readThrough(offset, length, (page) =>
      dirty.has(page) || !this.#before.has(page) ? this.#cached.pages.get(page) : this.#before.get(page),
    );
  }

  /** Like `read`, but clean pages are read from `pages` further on. The end of the file wraps around. */
  readMisdirected(offset: number, length: number, pages: number): Uint8Array {
    const dirty = this.#dirtyPages();
    return this.#readThrough(offset, length, (page) =>
      this.#cached.pages.get(dirty.has(page) ? page : wrap(page + pages, this.#cached.length)),
    );
  }

  write(offset: number, bytes: Uint8Array, damage?: WriteDamage): void {
    if (bytes.length === 0) return;
    const cached = this.#cached;
    const lengthBefore = cached.length;
    const end = offset + bytes.length;
    cached.put(offset, bytes);
    cached.length = Math.max(lengthBefore, end);
    const sector = Math.floor(offset / SECTOR_BYTES);
    const image = cached.slice(sector * SECTOR_BYTES, Math.ceil(end / SECTOR_BYTES) * SECTOR_BYTES);
    const lands =
      damage === undefined ? 'in-place' : damage.kind === 'phantom' ? 'nowhere' : strays(offset, bytes, damage.pages, cached.length);
    this.#add(
      { kind: 'write', sequence: ++this.#sequence, sector, image, end, lengthBefore, lengthAfter: cached.length, lands },
      image.length,
    );
  }

  truncate(length: number): void {
    this.#cached.cut(length);
    this.#add({ kind: 'truncate', sequence: ++this.#sequence, length }, 0);
  }

  /** Makes all operations up to this one durable. */
  sync(upTo: number): void {
    const later = this.#pending.findIndex(({ sequence }) => sequence > upTo);
    this.#settle(later === -1 ? this.#pending.splice(0) : this.#pending.splice(0, later));
    this.#count();
  }

  /**
   * Marks everything up to this operation as clean, although the sync failed. Each page reached the platter or not, and so did the length. The
   * cache keeps all of it, and no later sync writes it again.
   */
  forget(upTo: number, random: Random): void {
    const later = this.#pending.filter(({ sequence }) => sequence > upTo);
    const pages = this.#dirtyPages(this.#pending.filter(({ sequence }) => sequence <= upTo));
    this.#writeBack((put) => {
      for (const page of pages) {
        const begin = page * PAGE_BYTES;
        if (begin < this.#cached.length && random.chance(1, 2)) put(begin, this.#cached.slice(begin, begin + PAGE_BYTES));
      }
      return random.chance(1, 2) ? this.#cached.length : this.#platter.length;
    });
    this.#pending = later;
    this.#count();
  }

  /**
   * A power loss. The platter gets the parts that the fates name, one for each pending operation. The cache then has the content of the
   * platter.
   */
  crash(fates: readonly Fate[]): void {
    this.#settle(this.#pending, fates);
    this.reload();
  }

  /** Drops the cache. */
  reload(): void {
    this.#pending = [];
    this.#count();
    this.#cached = this.#platter.share();
    this.links = 0;
    this.opens = 0;
  }

  /** Pages of the platter that can rot. */
  get platterPages(): number[] {
    return [...this.#platter.pages.keys()].filter((page) => page * PAGE_BYTES < this.#platter.length);
  }

  /** Flips one bit of a page on the platter. Readers see it unless the cache is going to write the page again. */
  flip(page: number, bit: number): void {
    const length = Math.min(PAGE_BYTES, this.#platter.length - page * PAGE_BYTES);
    const at = (bit >> 3) % length;
    const bytes = pageBytes(this.#platter.pages.get(page)).slice();
    bytes[at] = (bytes[at] ?? 0) ^ (1 << (bit & 7));
    const rotten: Page = { bytes, frozen: true };
    this.#platter.pages.set(page, rotten);
    this.#revision = undefined;
    if (this.#cached.pages.has(page) && !this.#dirtyPages().has(page) && this.#cached.length >= this.#platter.length) {
      this.#cached.pages.set(page, rotten);
    }
  }

  #add(operation: DataOperation, bytes: number): void {
    this.#pending.push(operation);
    this.#pendingBytes += bytes;
    if (this.#pendingBytes > DIRTY_BYTES_MAX) this.sync(this.#sequence);
  }

  #count(): void {
    this.#pendingBytes = 0;
    for (const operation of this.#pending) if (operation.kind === 'write') this.#pendingBytes += operation.image.length;
  }

  /** Applies operations to the platter in order, completely or as far as their fates say. */
  #settle(operations: readonly DataOperation[], fates?: readonly Fate[]): void {
    if (operations.length === 0) return;
    this.#writeBack((put, cut) => {
      let { length } = this.#platter;
      operations.forEach((operation, index) => {
        const fate = fates?.[index];
        if (operation.kind === 'truncate') {
          if (fate !== undefined && fate.length === undefined) return;
          cut(operation.length);
          length = operation.length;
          return;
        }
        if (operation.lands === 'in-place') putSectors(operation, fate?.sectors, put);
        else if (operation.lands !== 'nowhere' && fate?.sectors.includes(true) !== false) {
          for (const { offset, bytes } of operation.lands) put(offset, bytes);
        }
        if (fate === undefined) length = operation.lengthAfter;
        else if (fate.length !== undefined) length = fate.length;
      });
      return length;
    });
  }

  /** Changes the platter, and remembers the former content of its pages. `change` returns the new length. */
  #writeBack(change: (put: (offset: number, bytes: Uint8Array) => void, cut: (length: number) => void) => number): void {
    this.#revision = undefined;
    const platter = this.#platter;
    const old = new Map<number, Page | undefined>();
    const remember = (page: number): void => {
      if (!old.has(page)) old.set(page, platter.pages.get(page));
    };
    const put = (offset: number, bytes: Uint8Array): void => {
      const end = Math.ceil((offset + bytes.length) / PAGE_BYTES);
      for (let page = Math.floor(offset / PAGE_BYTES); page < end; page++) remember(page);
      platter.put(offset, bytes);
    };
    const cut = (at: number): void => {
      remember(Math.floor(at / PAGE_BYTES));
      platter.cut(at);
    };
    const length = change(put, cut);
    platter.cut(length);
    for (const [index, before] of old) {
      const page = platter.pages.get(index);
      if (page !== undefined) page.frozen = true;
      if (index * PAGE_BYTES >= length) this.#before.delete(index);
      else if (page !== before) this.#before.set(index, before);
    }
  }

  /** Pages that are not yet on the platter, so the cache must keep them. */
  #dirtyPages(operations: readonly DataOperation[] = this.#pending): ReadonlySet<number> {
    const dirty = new Set<number>();
    for (const operation of operations) {
      if (operation.kind === 'truncate') {
        dirty.add(Math.floor(operation.length / PAGE_BYTES));
      } else {
        const begin = operation.sector * SECTOR_BYTES;
        const end = begin + operation.image.length;
        for (let page = Math.floor(begin / PAGE_BYTES); page * PAGE_BYTES < end; page++) dirty.add(page);
      }
    }
    return dirty;
  }

  #readThrough(offset: number, length: number, pageAt: (page: number) => Page | undefined): Uint8Array {
    const end = Math.min(this.#cached.length, offset + length);
    const result = new Uint8Array(Math.max(0, end - offset));
    for (let at = offset; at < end; ) {
      const page = Math.floor(at / PAGE_BYTES);
      const within = at - page * PAGE_BYTES;
      const count = Math.min(PAGE_BYTES - within, end - at);
      result.set(pageBytes(pageAt(page)).subarray(within, within + count), at - offset);
      at += count;
    }
    return result;
  }
}

/** The page that is `pages` away from another. The end of a file of this length wraps around. */
function wrap(page: number, length: number): number {
  const count = Math.max(1, Math.ceil(length / PAGE_BYTES));
  return ((page % count) + count) % count;
}

/** Where the bytes of a misdirected write go, page by page. In place if the file is too short for another page. */
function strays(offset: number, bytes: Uint8Array, pages: number, length: number): 'in-place' | readonly Stray[] {
  if (wrap(pages, length) === 0) return 'in-place';
  const result: Stray[] = [];
  for (let at = offset; at < offset + bytes.length; ) {
    const page = Math.floor(at / PAGE_BYTES);
    const within = at - page * PAGE_BYTES;
    const count = Math.min(PAGE_BYTES - within, offset + bytes.length - at);
    result.push({ offset: wrap(page + pages, length) * PAGE_BYTES + within, bytes: bytes.subarray(at - offset, at - offset + count) });
    at += count;
  }
  return result;
}

/** Writes the kept sectors of a write; all of them if `kept` is undefined. */
function putSectors(write: DataWrite, kept: readonly boolean[] | undefined, put: (offset: number, bytes: Uint8Array) => void): void {
  const base = write.sector * SECTOR_BYTES;
  if (kept === undefined) {
    put(base, write.image);
    return;
  }
  kept.forEach((keep, index) => {
    const begin = index * SECTOR_BYTES;
    if (keep) put(base + begin, write.image.subarray(begin, begin + SECTOR_BYTES));
  });
}
