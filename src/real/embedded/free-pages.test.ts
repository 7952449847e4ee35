/** LMDB is the oracle: it takes new pages only when it can reuse none. */
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { reusablePages } from './free-pages.js';
import { type OpenStore, openStore, PAGE_BYTES } from './open-store.js';
import { DATA_FILE } from './store-files.js';

const KEYS = 4_000;
/** More than one commit of `put` takes. */
const PAGES_A_COMMIT = 24;

let directory: string;
let store: OpenStore;
let file: number;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kelpie-pages-'));
  store = openStore(directory, 2 ** 30);
  file = openSync(join(directory, DATA_FILE), 'r');
});
afterEach(async () => {
  closeSync(file);
  await store.close();
  rmSync(directory, { recursive: true });
});

const keyOf = (index: number): Buffer => Buffer.from(String(index).padStart(6, '0'));
const put = (index: number): void => store.write(() => store.data.putSync(keyOf(index), Buffer.alloc(100)));
const reusable = (): number => store.write(() => reusablePages(file, PAGE_BYTES, store.root));
const lastPage = (): number => store.write(() => (store.data.getStats() as { readonly lastPageNumber: number }).lastPageNumber);

/** Each value has one page, and every second one is removed, so that the list of free pages is long. */
function freeScatteredPages(): void {
  store.write(() => {
    for (let index = 0; index < KEYS; index++) store.data.putSync(keyOf(index), Buffer.alloc(6_000));
  });
  store.write(() => {
    for (let index = 0; index < KEYS; index += 2) store.data.removeSync(keyOf(index));
  });
}

test('the pages of a snapshot count only after its end', () => {
  put(0);
  const snapshot = store.root.useReadTransaction();
  freeScatteredPages();
  // These make a tree of free pages that has branches.
  for (let index = 0; index < 300; index++) put(2 * index);
  expect(reusable()).toBeLessThan(PAGES_A_COMMIT);
  snapshot.done();
  store.root.resetReadTxn();
  expect(reusable()).toBeGreaterThan(KEYS / 2 + 300);
});

test('a long value frees all its pages', () => {
  store.write(() => store.data.putSync(keyOf(0), Buffer.alloc(1_000 * PAGE_BYTES)));
  for (let index = 0; index < 3; index++) put(0);
  expect(reusable()).toBeGreaterThan(1_000 - PAGES_A_COMMIT);
  expect(reusable()).toBeLessThan(1_000 + PAGES_A_COMMIT);
});

test('the file grows just when the counted pages are used up', { tags: 'slow' }, () => {
  freeScatteredPages();
  put(0);
  const snapshot = store.root.useReadTransaction();
  const before = lastPage();
  let counted = reusable();
  expect(counted).toBeGreaterThanOrEqual(KEYS / 2);
  for (let index = 0; counted >= PAGES_A_COMMIT; index++, counted = reusable()) put((2 * index) % KEYS);
  expect(lastPage()).toBeLessThanOrEqual(before + PAGES_A_COMMIT);
  for (let index = 0; index < PAGES_A_COMMIT; index++) put(2 * index);
  expect(lastPage()).toBeGreaterThan(before + PAGES_A_COMMIT);
  snapshot.done();
});
