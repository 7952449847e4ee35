/**
 * The memory of PostgreSQL as images that share their unchanged pages. A process is an image of the private regions, and all processes see the same
 * shared region. The write barrier tells which pages to look at, so an image costs time and space only for what has changed.
 */
import { OVERHANG_BYTES, PAGE_BYTES, PAGE_SHIFT } from '../binary/write-barrier.js';
import { WASM_PAGE_BYTES, Wasm } from './web-assembly.js';

const MB = 1 << 20;
/** Addresses. Static variables and then the stack lie below `dirtyMap`. The heap grows up to `end`. */
export const LAYOUT = { dirtyMap: 12 * MB, libraries: 13 * MB, shared: 32 * MB, heap: 128 * MB, end: 2_048 * MB } as const;
const FIRST_HEAP_BYTES = 32 * MB;

/** The pages of a region. Only `Region.update` changes them, and those beyond the end are zero. */
export interface Image {
  readonly pages: readonly Uint8Array[];
  readonly id: number;
  /** The pages in which it differed from the image that it last replaced. A replay loads the same images in the same order again. */
  compared?: { readonly id: number; readonly pages: readonly number[] };
}

export const EMPTY_IMAGE: Image = { pages: [], id: 0 };

const ZERO = new Uint8Array(PAGE_BYTES);
let images = 0;

function differences(from: Image, to: Image): readonly number[] {
  if (from === to) return [];
  if (to.compared?.id === from.id) return to.compared.pages;
  const [before, after] = [from.pages, to.pages];
  const pages: number[] = [];
  for (let nth = Math.max(before.length, after.length) - 1; nth >= 0; nth--)
    if ((before[nth] ?? ZERO) !== (after[nth] ?? ZERO)) pages.push(nth);
  to.compared = { id: from.id, pages };
  return pages;
}

/** 64 MB. A longer run leaves its further pages to the garbage collector. */
const REUSED_PAGES_MAX = 16_384;

/** Pages for images. A run takes thousands, and V8 collects garbage early whenever that many buffers are new, so the next run gets the same ones. */
class PagePool {
  readonly #pages: Uint8Array[] = [];
  #taken = 0;

  copyOf(page: Uint8Array): Uint8Array {
    if (this.#taken === REUSED_PAGES_MAX) return page.slice();
    const copy = (this.#pages[this.#taken++] ??= new Uint8Array(PAGE_BYTES));
    copy.set(page);
    return copy;
  }

  /** The images so far stay valid. */
  keep(): void {
    this.#pages.splice(0, this.#taken);
    this.#taken = 0;
  }

  /** Invalidates the images since the last `keep`. No region may have one of them loaded. */
  reuse(): void {
    this.#taken = 0;
  }
}

export class Memory {
  readonly pool = new PagePool();
  readonly wasm = new Wasm.Memory({
    initial: (LAYOUT.heap + FIRST_HEAP_BYTES) / WASM_PAGE_BYTES,
    maximum: LAYOUT.end / WASM_PAGE_BYTES,
  });
  #bytes = Buffer.from(this.wasm.buffer);

  /** For reading. Who writes to it must call `touch`. */
  get bytes(): Buffer {
    // Growing the memory empties its views.
    if (this.#bytes.length === 0) this.#bytes = Buffer.from(this.wasm.buffer);
    return this.#bytes;
  }

  /** Records a write that did not pass the barrier, because JavaScript did it. */
  touch(at: number, length: number): void {
    const { bytes } = this;
    for (let page = at >>> PAGE_SHIFT; page <= (at + length) >>> PAGE_SHIFT; page++) bytes[LAYOUT.dirtyMap + page] = 1;
  }

  write(at: number, data: ArrayLike<number>): void {
    this.bytes.set(data, at);
    this.touch(at, data.length);
  }

  copyOf(at: number, length: number): Buffer {
    return Buffer.from(this.bytes.subarray(at, at + length));
  }

  word(at: number): number {
    return this.bytes.readInt32LE(at);
  }

  setWord(at: number, value: number): void {
    this.bytes.writeInt32LE(value, at);
    this.touch(at, 4);
  }

  string(at: number): string {
    return this.bytes.toString('utf8', at, this.bytes.indexOf(0, at));
  }
}

export class Region {
  readonly #memory: Memory;
  readonly #first: number;
  readonly #end: number;
  /** What the memory contains, except in pages that are marked. */
  #image = EMPTY_IMAGE;
  /** Pages of `#image` that this image lacks belong to no image that is still needed. */
  #kept = EMPTY_IMAGE;

  /** Both addresses are multiples of the page size. */
  constructor(memory: Memory, start: number, end: number) {
    this.#memory = memory;
    this.#first = start / PAGE_BYTES;
    this.#end = end / PAGE_BYTES;
  }

  /** The present content, as an image that stays valid. */
  save(): Image {
    this.update();
    this.keep();
    return this.#image;
  }

  /** The image that was made or loaded last stays valid. */
  keep(): void {
    this.#kept = this.#image;
  }

  /** The present content, as an image that the next one may overwrite. Statements change the same pages again and again. */
  update(): Image {
    const before = this.#image.pages;
    let pages: Uint8Array[] | undefined;
    const { buffer } = this.#memory.wasm;
    for (const nth of this.#takeMarked()) {
      const page = new Uint8Array(buffer, (this.#first + nth) * PAGE_BYTES, PAGE_BYTES);
      const old = before[nth] ?? ZERO;
      if (old !== (this.#kept.pages[nth] ?? ZERO)) old.set(page);
      else if (Buffer.compare(page, old) !== 0) {
        pages ??= before.slice();
        while (pages.length < nth) pages.push(ZERO);
        pages[nth] = this.#memory.pool.copyOf(page);
      }
    }
    if (pages !== undefined) this.#image = { pages, id: ++images };
    return this.#image;
  }

  /** @param kept the image from which `update` has made this one, if the next may overwrite it */
  load(image: Image, kept = image): void {
    const { bytes } = this.#memory;
    for (const pages of [this.#takeMarked(), differences(this.#image, image)]) {
      for (const nth of pages) bytes.set(image.pages[nth] ?? ZERO, (this.#first + nth) * PAGE_BYTES);
    }
    this.#image = image;
    this.#kept = kept;
  }

  /** The addresses of pages that have changed without a mark. It reads the whole region, and is meant for tests. */
  unnoticed(): number[] {
    this.keep();
    const image = this.save();
    const { bytes } = this.#memory;
    const addresses = Array.from({ length: this.#pageCount() }, (_, nth) => (this.#first + nth) * PAGE_BYTES);
    return addresses.filter((at, nth) => bytes.compare(image.pages[nth] ?? ZERO, 0, PAGE_BYTES, at, at + PAGE_BYTES) !== 0);
  }

  #pageCount(): number {
    return Math.max(0, Math.min(this.#end, this.#memory.bytes.length / PAGE_BYTES) - this.#first);
  }

  /** The pages that may have changed, in ascending order. A mark also stands for the start of the next page, even if that is in the next region. */
  #takeMarked(): number[] {
    const count = this.#pageCount();
    const { bytes } = this.#memory;
    const start = LAYOUT.dirtyMap + this.#first;
    if (count > 0 && bytes[start - 1] === 1) bytes[start] = 1;
    const map = bytes.subarray(start, start + count);
    const marked: number[] = [];
    for (let nth = map.indexOf(1); nth >= 0; nth = map.indexOf(1, nth)) {
      while (map[nth] === 1) {
        map[nth] = 0;
        marked.push(nth++);
      }
      if (nth === count) bytes[start + count] = 1;
      else if (this.#beginsDifferently(nth)) marked.push(nth);
    }
    return marked;
  }

  #beginsDifferently(nth: number): boolean {
    const { bytes } = this.#memory;
    const page = this.#image.pages[nth] ?? ZERO;
    const start = (this.#first + nth) * PAGE_BYTES;
    for (let at = 0; at < OVERHANG_BYTES; at++) if (bytes[start + at] !== page[at]) return true;
    return false;
  }
}
