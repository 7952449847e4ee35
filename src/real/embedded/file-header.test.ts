/** A file that is shorter than its header says is refused only if a page in use is missing. */
import { mkdtempSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { refuseDamagedFile } from './file-header.js';
import { openStore, PAGE_BYTES } from './open-store.js';

const BYTES_MAX = 1 << 24;
const LARGE = Buffer.alloc(90_000, 7);
const keyOf = (nth: number) => Buffer.from(`key ${nth}`.padEnd(200));

async function storeWith(write: (store: ReturnType<typeof openStore>) => void) {
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-header-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = openStore(directory, BYTES_MAX);
  // Enough for branch pages.
  store.root.transactionSync(() => {
    for (let nth = 0; nth < 300; nth++) store.data.putSync(keyOf(nth), Buffer.from([nth % 256]));
  });
  for (let nth = 0; nth < 5; nth++) store.data.putSync(keyOf(nth), Buffer.from('again'));
  store.root.transactionSync(() => write(store));
  await store.close();
  return { directory, path: join(directory, 'data.mdb') };
}

test('a file that ends before pages which were freed without being written opens', async () => {
  const { directory, path } = await storeWith(({ data }) => {
    data.putSync(keyOf(1_000), LARGE);
    data.removeSync(keyOf(1_000));
  });
  const { root, data } = openStore(directory, BYTES_MAX);
  const { lastPageNumber } = root.getStats() as { lastPageNumber: number };
  expect(statSync(path).size).toBeLessThan((lastPageNumber + 1) * PAGE_BYTES);
  expect([...data.getKeys()]).toHaveLength(300);
  await root.close();
});

test.each([
  ['a large value', LARGE],
  ['a small value', Buffer.from('small')],
])('a file without the last page of %s is refused, however much else is missing', async (_name, value) => {
  const { path } = await storeWith(({ data }) => {
    for (let nth = 0; nth < (value === LARGE ? 1 : 600); nth++) data.putSync(keyOf(1_000 + nth), value);
  });
  for (let bytes = statSync(path).size - 1; bytes > 2 * PAGE_BYTES; bytes -= PAGE_BYTES) {
    truncateSync(path, bytes);
    expect(() => refuseDamagedFile(path, PAGE_BYTES)).toThrow('it was truncated');
  }
});
