/**
 * Format of a log segment: a sequence of batches. One fsync makes one batch durable, so a crash can tear only the last batch of the last
 * segment. Any other mismatch is damage, which is refused and never skipped.
 *
 *     0       4        8       16             20         24
 *     | magic | length | batch | first of all | checksum | records as JSON ...
 *
 * Integers are big-endian. `batch` counts over all segments without a gap, so stale bytes of an earlier file are never taken for the next
 * batch.
 */
import { crc32c } from '../../core/frame.js';
import { KelpieError } from '../values/errors.js';
import { utf8 } from '../values/json.js';

const MAGIC = 0x4b57_4c31; // "KWL1"
const BATCH_HEADER_BYTES = 24;
const BATCH_MAX = Number.MAX_SAFE_INTEGER;

export type WalStatus = 'pending' | 'complete' | 'failed';

/** First record of every segment. It keeps the id counter when all older segments are removed. */
export interface SegmentRecord {
  readonly record: 'segment';
  readonly nextId: number;
}

/** An accepted operation. */
export interface EntryRecord {
  readonly record: 'entry';
  readonly id: number;
  /** Idempotency key. */
  readonly key: string;
  readonly operation: string;
  /** JSON text. */
  readonly payload: string;
  /** Wall clock when the operation was accepted. */
  readonly atMicros: number;
}

export const entryRecord = ({ id, key, operation, payload, atMicros }: Omit<EntryRecord, 'record'>): EntryRecord => ({
  record: 'entry',
  id,
  key,
  operation,
  payload,
  atMicros,
});

/** The end of an operation. */
export interface StatusRecord {
  readonly record: 'status';
  readonly id: number;
  readonly status: Exclude<WalStatus, 'pending'>;
  /** JSON text of the answer or the error. */
  readonly result: string;
  readonly atMicros: number;
}

export type WalRecord = SegmentRecord | EntryRecord | StatusRecord;

/** Events refer to a payload or a result by this. */
export const textChecksum = (text: string): number => crc32c(utf8(text));

export interface Batch {
  readonly number: number;
  readonly records: readonly WalRecord[];
  /** Offset of the next batch. */
  readonly end: number;
}

export interface ParsedSegment {
  readonly batches: readonly Batch[];
  /** Length of the complete batches. The bytes after them are torn. */
  readonly wholeBytes: number;
}

export function encodeBatch(number: number, records: readonly WalRecord[]): Uint8Array {
  const body = new TextEncoder().encode(JSON.stringify(records));
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + body.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, MAGIC);
  view.setUint32(4, body.length);
  view.setBigUint64(8, BigInt(number));
  bytes.set(body, BATCH_HEADER_BYTES);
  view.setUint32(20, checksum(bytes, 0, bytes.length));
  return bytes;
}

/** Covers everything but its own field. */
const checksum = (bytes: Uint8Array, begin: number, end: number): number =>
  crc32c(bytes, begin + BATCH_HEADER_BYTES, end, crc32c(bytes, begin, begin + 20));

/**
 * Reads the batches of a segment. `previous` is the number of the last batch in the segment before; undefined for the first segment. Bytes
 * after the last complete batch count as torn if this is the last segment and no later batch follows in them. Errors: `corrupted`, with the
 * file and the offset, for any other incomplete segment.
 */
export function parseSegment(path: string, bytes: Uint8Array, previous: number | undefined, isLast: boolean): ParsedSegment {
  const batches: Batch[] = [];
  let at = 0;
  let last = previous;
  while (at < bytes.length) {
    const batch = batchAt(bytes, at);
    if (batch === undefined || (last !== undefined && batch.number !== last + 1)) break;
    batches.push(batch);
    last = batch.number;
    at = batch.end;
  }
  // A segment is begun only after the one before is durable, and every segment has a batch from the start.
  if (!isLast && (at < bytes.length || batches.length === 0)) {
    throw damaged(path, at, 'the segment was complete before the next one began');
  }
  const later = laterBatch(bytes, at, last);
  if (later !== undefined) throw damaged(path, at, `batch ${later.number}, which was written later, is whole`);
  return { batches, wholeBytes: at };
}

function damaged(path: string, offset: number, why: string): KelpieError {
  return new KelpieError(
    'corrupted',
    `write-ahead log ${path} is damaged at byte ${offset}: not a torn end, for ${why}. Nothing was changed; restore the file, or move it away to go on without what it held`,
  );
}

function batchAt(bytes: Uint8Array, at: number): Batch | undefined {
  if (at + BATCH_HEADER_BYTES > bytes.length) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, BATCH_HEADER_BYTES);
  if (view.getUint32(0) !== MAGIC) return undefined;
  const end = at + BATCH_HEADER_BYTES + view.getUint32(4);
  const number = view.getBigUint64(8);
  if (end > bytes.length || number > BigInt(BATCH_MAX) || checksum(bytes, at, end) !== view.getUint32(20)) return undefined;
  const records = JSON.parse(new TextDecoder().decode(bytes.subarray(at + BATCH_HEADER_BYTES, end))) as readonly WalRecord[];
  return { number: Number(number), records, end };
}

/** A later batch behind unreadable bytes proves damage: it was written only after everything before it was durable. */
function laterBatch(bytes: Uint8Array, from: number, last: number | undefined): Batch | undefined {
  for (let at = from; at + BATCH_HEADER_BYTES <= bytes.length; at++) {
    if (bytes[at] !== MAGIC >>> 24) continue;
    const batch = batchAt(bytes, at);
    if (batch !== undefined && (last === undefined || batch.number > last)) return batch;
  }
  return undefined;
}

const NAME = /^(\d{12})\.wal$/;

export const segmentName = (index: number): string => `${String(index).padStart(12, '0')}.wal`;

/** The index in the file name of a segment; undefined for other files. */
export function segmentIndex(name: string): number | undefined {
  const match = NAME.exec(name);
  return match?.[1] === undefined ? undefined : Number(match[1]);
}
