/** The size of stored ranges. The transaction's own writes do not matter, and nothing counts as read. */
import { type Bytes, DatabaseError, databaseErrorCode, type KeyValue } from '../../core/ports.js';
import { compareKeys, copyOf, type KeyRange } from './key-order.js';
import { checkBound, checkOrder } from './legal.js';
import { ITEMS_A_TURN, type ReadScope } from './reads.js';

/** FoundationDB estimates this from a sample. Here it is exact. */
export async function storedBytes(scope: ReadScope, begin: Bytes, end: Bytes): Promise<number> {
  checkOrder(begin, end);
  let bytes = 0;
  await eachStored(scope, { begin: copyOf(begin), end: copyOf(end) }, ({ key, value }) => {
    bytes += key.length + value.length;
  });
  return bytes;
}

export async function splitPoints(scope: ReadScope, begin: Bytes, end: Bytes, chunkBytes: number): Promise<readonly Bytes[]> {
  checkOrder(begin, end);
  checkBound(end);
  if (!Number.isSafeInteger(chunkBytes) || chunkBytes < 1) {
    throw new DatabaseError(databaseErrorCode.clientInvalidOperation, `the size of a chunk is a positive integer, not ${chunkBytes}`);
  }
  const range = { begin: copyOf(begin), end: copyOf(end) };
  const points = [range.begin];
  let bytes = 0;
  await eachStored(scope, range, ({ key, value }) => {
    if (bytes >= chunkBytes) {
      points.push(key);
      bytes = 0;
    }
    bytes += key.length + value.length;
  });
  if (compareKeys(range.begin, range.end) < 0) points.push(range.end);
  return points;
}

async function eachStored(scope: ReadScope, range: KeyRange, visit: (item: KeyValue) => void): Promise<void> {
  let visited = 0;
  for (const item of scope.records.scan(range, false, scope.snapshot().lmdb)) {
    visit(item);
    visited++;
    if (visited % ITEMS_A_TURN === 0) await scope.pause();
  }
}
