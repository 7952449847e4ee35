/**
 * The content of a region of memory, as pages that images share. Pages lie in tables, which images share too. So to derive an image, or to compare
 * two, costs time only for the tables that have changed.
 */
import { PAGE_BYTES } from '../binary/write-barrier.js';

export type Page = Int32Array;
export const WORD_BYTES = Int32Array.BYTES_PER_ELEMENT;

/** Only `Region.update` changes its pages. Those of a missing table are zero. */
export interface Image {
  readonly tables: readonly (readonly Page[])[];
}

const TABLE_SHIFT = 5;
const TABLE_PAGES = 1 << TABLE_SHIFT;
const ZERO: Page = new Int32Array(PAGE_BYTES / WORD_BYTES);
const ZEROS: readonly Page[] = Array.from({ length: TABLE_PAGES }, () => ZERO);

export const EMPTY_IMAGE: Image = { tables: [] };

const tableAt = ({ tables }: Image, at: number): readonly Page[] => (at < tables.length ? tables[at] : undefined) ?? ZEROS;

export const pageAt = (image: Image, nth: number): Page => tableAt(image, nth >> TABLE_SHIFT)[nth % TABLE_PAGES] ?? ZERO;

/** The numbers of the pages that the two do not share. */
export function differences(from: Image, to: Image): readonly number[] {
  const pages: number[] = [];
  const count = from === to ? 0 : Math.max(from.tables.length, to.tables.length);
  for (let at = 0; at < count; at++) {
    const before = tableAt(from, at);
    const after = tableAt(to, at);
    if (before === after) continue;
    for (let nth = 0; nth < TABLE_PAGES; nth++) if (before[nth] !== after[nth]) pages.push(at * TABLE_PAGES + nth);
  }
  return pages;
}

/** Derives an image from another one. */
export class ImageDraft {
  readonly image: { readonly tables: (readonly Page[])[] };
  readonly #base: Image;

  constructor(base: Image) {
    this.#base = base;
    this.image = { tables: base.tables.slice() };
  }

  set(nth: number, page: Page): void {
    const { tables } = this.image;
    const at = nth >> TABLE_SHIFT;
    while (tables.length <= at) tables.push(ZEROS);
    const shared = tableAt(this.#base, at);
    // Any other table is a copy that this draft has made.
    const own = tables[at] === shared ? shared.slice() : (tables[at] as Page[]);
    own[nth % TABLE_PAGES] = page;
    tables[at] = own;
  }
}

/** 64 MB. A longer run leaves its further pages to the garbage collector. */
const REUSED_PAGES_MAX = 16_384;

/** Pages for images. A run takes thousands, and V8 collects garbage early whenever that many buffers are new, so the next run gets the same ones. */
export class PagePool {
  readonly #pages: Page[] = [];
  #taken = 0;

  copyOf(page: Page): Page {
    if (this.#taken === REUSED_PAGES_MAX) return page.slice();
    const copy = (this.#pages[this.#taken++] ??= new Int32Array(ZERO.length));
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
