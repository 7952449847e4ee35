/**
 * A part of the memory, whose content can be saved as an image and loaded again. The write barrier tells which quarters of pages to look at, so that
 * costs time and space only for what has changed. Most of that time is spent waiting for the processor's cache.
 */
import { MARK_BYTES, OVERHANG_BYTES, PAGE_BYTES } from '../binary/write-barrier.js';
import { differences, EMPTY_IMAGE, type Image, ImageDraft, type Page, pageAt, WORD_BYTES } from './image.js';
import { LAYOUT, type Memory } from './memory.js';

const PAGE_WORDS = PAGE_BYTES / WORD_BYTES;
const MARK_WORDS = MARK_BYTES / WORD_BYTES;
const OVERHANG_WORDS = OVERHANG_BYTES / WORD_BYTES;
/** So the marks of a page are one word of the map. */
const MARKS_PER_PAGE = PAGE_BYTES / MARK_BYTES;
/** Marks are mostly this close to each other, where a loop is quicker than a native search. */
const NEAR_PAGES = 32;

/** Words of a page that may have changed: `[from, to)`. */
type Visit = (nth: number, from: number, to: number) => void;

/** @param start the word of the memory at which the page begins */
function isSame(words: Int32Array, start: number, page: Page, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (words[start + at] !== page[at]) return false;
  return true;
}

export class Region {
  readonly #memory: Memory;
  readonly #first: number;
  readonly #end: number;
  /** What the memory contains, except where it is marked. */
  #image = EMPTY_IMAGE;
  /** Pages of `#image` that this image lacks belong to no image that is still needed. */
  #kept = EMPTY_IMAGE;
  /** Its part of the map. Growing the memory empties it. */
  #marks: Buffer = Buffer.alloc(0);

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
    const before = this.#image;
    const { words, pool } = this.#memory;
    let draft: ImageDraft | undefined;
    this.#takeMarks((nth, from, to) => {
      const start = (this.#first + nth) * PAGE_WORDS;
      const old = pageAt(before, nth);
      if (old !== pageAt(this.#kept, nth)) {
        if (to - from > OVERHANG_WORDS) old.set(words.subarray(start + from, start + to), from);
        else for (let at = from; at < to; at++) old[at] = words[start + at] ?? 0;
      } else if (!isSame(words, start, old, from, to)) {
        (draft ??= new ImageDraft(before)).set(nth, pool.copyOf(words.subarray(start, start + PAGE_WORDS)));
      }
    });
    this.#image = draft?.image ?? before;
    return this.#image;
  }

  /** @param kept the image from which `update` has made this one, if the next may overwrite it */
  load(image: Image, kept = image): void {
    const { words } = this.#memory;
    this.#takeMarks((nth, from, to) => {
      const page = pageAt(image, nth);
      if (page === pageAt(this.#image, nth)) words.set(page.subarray(from, to), (this.#first + nth) * PAGE_WORDS + from);
    });
    for (const nth of differences(this.#image, image)) words.set(pageAt(image, nth), (this.#first + nth) * PAGE_WORDS);
    this.#image = image;
    this.#kept = kept;
  }

  /** The addresses of pages that have changed without a mark. It reads the whole region, and is meant for tests. */
  unnoticed(): number[] {
    this.keep();
    const image = this.save();
    const { words } = this.#memory;
    const starts = Array.from({ length: this.#pageCount() }, (_, nth) => (this.#first + nth) * PAGE_WORDS);
    return starts.filter((start, nth) => !isSame(words, start, pageAt(image, nth), 0, PAGE_WORDS)).map((start) => start * WORD_BYTES);
  }

  #pageCount(): number {
    return Math.max(0, Math.min(this.#end, this.#memory.bytes.length / PAGE_BYTES) - this.#first);
  }

  /** Visits each page once, in ascending order. A mark also stands for the bytes behind it, even if they are in the next region. */
  #takeMarks(visit: Visit): void {
    const count = this.#pageCount();
    if (count === 0) return;
    const { bytes, words } = this.#memory;
    const start = LAYOUT.dirtyMap + this.#first * MARKS_PER_PAGE;
    const length = count * MARKS_PER_PAGE;
    if (bytes[start - 1] === 1) bytes[start] = 1;
    if (bytes[start + length - 1] === 1) bytes[start + length] = 1;
    if (this.#marks.length !== length) this.#marks = bytes.subarray(start, start + length);
    const firstWord = start / WORD_BYTES;
    let isEntered = false;
    for (let nth = 0, unmarked = NEAR_PAGES; nth < count; nth++) {
      if (unmarked >= NEAR_PAGES) nth = Math.floor(this.#marks.indexOf(1, nth * MARKS_PER_PAGE) / MARKS_PER_PAGE);
      if (nth < 0) return;
      const marks = words[firstWord + nth] ?? 0;
      unmarked = marks === 0 ? unmarked + 1 : 0;
      if (marks === 0) {
        if (isEntered) visit(nth, 0, OVERHANG_WORDS);
        isEntered = false;
        continue;
      }
      words[firstWord + nth] = 0;
      // WebAssembly is little-endian, so the lowest byte is the first mark.
      const first = isEntered ? 0 : (31 - Math.clz32(marks & -marks)) >> 3;
      const end = ((31 - Math.clz32(marks)) >> 3) + 1;
      isEntered = end === MARKS_PER_PAGE;
      visit(nth, first * MARK_WORDS, isEntered ? PAGE_WORDS : end * MARK_WORDS + OVERHANG_WORDS);
    }
  }
}
