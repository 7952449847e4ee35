/**
 * UTF-8 of messages and records, many of which share one buffer. An array with a buffer of its own costs more than encoding its text. The
 * bytes are never used again for another text, but each array keeps its whole buffer alive: copy one that is kept for long.
 */
import type { Bytes } from '../../core/ports.js';

const POOL_BYTES = 16_384;
/** A UTF-16 unit takes at most this many bytes. */
const UNIT_BYTES_MAX = 3;

const encoder = new TextEncoder();
let pool = new ArrayBuffer(0);
let used = 0;

/** The text, after `front` zero bytes for the caller to fill. */
export function pooledUtf8(text: string, front = 0): Bytes {
  const most = front + text.length * UNIT_BYTES_MAX;
  if (most > POOL_BYTES / 2) return withFront(encoder.encode(text), front);
  if (used + most > pool.byteLength) {
    pool = new ArrayBuffer(POOL_BYTES);
    used = 0;
  }
  const { written } = encoder.encodeInto(text, new Uint8Array(pool, used + front, most - front));
  const bytes = new Uint8Array(pool, used, front + written);
  used += bytes.length;
  return bytes;
}

function withFront(bytes: Bytes, front: number): Bytes {
  if (front === 0) return bytes;
  const longer = new Uint8Array(front + bytes.length);
  longer.set(bytes, front);
  return longer;
}
