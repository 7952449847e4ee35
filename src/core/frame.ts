/**
 * The frame around every message on a wire: length, checksum, version, payload. TCP and the simulated network carry the same bytes, so
 * damage meets the same check in both. This file imports nothing.
 *
 *     0        4          8         9
 *     | length | checksum | version | payload ...
 *
 * `length` counts the payload. Both integers are big-endian. The checksum covers length, version and payload. So a damaged length is
 * noticed where the end of the frame is known otherwise, as in a datagram.
 */
import { hex } from './values.js';

const FRAME_VERSION = 1;
export const FRAME_HEADER_BYTES = 9;

export type FrameErrorCode =
  /** Fewer bytes than the header says. */
  | 'truncated'
  /** More bytes than the header says. */
  | 'trailing'
  /** The checksum does not match. */
  | 'damaged'
  /** Complete, but of a version that this program does not support. */
  | 'version'
  /** The header announces more than the reader accepts. */
  | 'too-large'
  /** An earlier frame of the stream was bad, so the start of the next one is unknown. */
  | 'broken';

/** Says why bytes are not a frame. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
  constructor(
    readonly code: FrameErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** Castagnoli's polynomial, reflected. */
const POLYNOMIAL = 0x82f63b78;

/** Four tables, so that four bytes take one step ("slicing", Kounavis and Berry, 2005). */
const TABLES: readonly Int32Array[] = makeTables();
const [T0, T1, T2, T3] = TABLES as readonly [Int32Array, Int32Array, Int32Array, Int32Array];

function makeTables(): Int32Array[] {
  const first = new Int32Array(256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    first[byte] = crc;
  }
  const tables = [first];
  for (let i = 1; i < 4; i++) {
    // The checksum of the byte followed by one more zero byte than in the table before.
    tables.push((tables[i - 1] ?? first).map((crc) => (crc >>> 8) ^ (first[crc & 255] ?? 0)));
  }
  return tables;
}

/**
 * CRC-32C (RFC 3720, appendix B.4) as an unsigned integer. `seed` continues the checksum of earlier bytes. The non-null assertions are
 * safe: an index into a table is below 256, and one into the bytes is below `end`.
 */
export function crc32c(bytes: Uint8Array, begin = 0, end: number = bytes.length, seed = 0): number {
  let crc = ~seed;
  let at = begin;
  for (; at + 4 <= end; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc = T3[crc & 255]! ^ T2[(crc >>> 8) & 255]! ^ T1[(crc >>> 16) & 255]! ^ T0[crc >>> 24]!;
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ T0[(crc ^ bytes[at]!) & 255]!;
  return ~crc >>> 0;
}

function checksum(frame: Uint8Array, end: number): number {
  return crc32c(frame, 8, end, crc32c(frame, 0, 4));
}

/** Puts the payload into a frame, in a new array. Throws RangeError for a payload whose length needs more than 32 bits. */
export function encodeFrame(payload: Uint8Array): Uint8Array {
  if (payload.length > 0xffffffff) throw new RangeError(`a frame holds at most 4294967295 bytes, not ${payload.length}`);
  const frame = new Uint8Array(FRAME_HEADER_BYTES + payload.length);
  const view = new DataView(frame.buffer);
  view.setUint32(0, payload.length);
  frame[8] = FRAME_VERSION;
  frame.set(payload, FRAME_HEADER_BYTES);
  view.setUint32(4, checksum(frame, frame.length));
  return frame;
}

/**
 * Returns the payload of exactly one frame, as a view of the given bytes. Errors: FrameError `truncated`, `trailing`, `damaged`, `version`.
 */
export function decodeFrame(frame: Uint8Array): Uint8Array {
  if (frame.length < FRAME_HEADER_BYTES) {
    throw new FrameError('truncated', `a frame has at least ${FRAME_HEADER_BYTES} bytes, got ${frame.length}`);
  }
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
  const whole = FRAME_HEADER_BYTES + view.getUint32(0);
  if (frame.length < whole) throw new FrameError('truncated', `the header announces ${whole} bytes, got ${frame.length}`);
  if (frame.length > whole) throw new FrameError('trailing', `the header announces ${whole} bytes, got ${frame.length}`);
  const announced = view.getUint32(4);
  const computed = checksum(frame, whole);
  if (announced !== computed) {
    throw new FrameError('damaged', `the header announces checksum ${hex(announced)}, the bytes have ${hex(computed)}`);
  }
  const version = frame[8];
  if (version !== FRAME_VERSION) {
    throw new FrameError('version', `this program speaks frame version ${FRAME_VERSION}, got ${version}: the peer runs another release`);
  }
  return frame.subarray(FRAME_HEADER_BYTES);
}

/** Finds the frames in a stream of bytes that arrive in pieces of any size. */
export class FrameReader {
  readonly #payloadBytesMax: number;
  /** Pieces of the incomplete frame, and their total length. */
  #pieces: Uint8Array[] = [];
  #held = 0;
  /** Length of the incomplete frame with its header; 0 while the header is incomplete. */
  #whole = 0;
  #broken: FrameError | undefined;

  constructor(payloadBytesMax: number) {
    this.#payloadBytesMax = payloadBytesMax;
  }

  /** Bytes of an incomplete frame. Never more than one frame. */
  get heldBytes(): number {
    return this.#held;
  }

  /**
   * Adds the next bytes, and calls `payload` for each frame that they complete. After a bad frame the stream cannot be read further,
   * because the length of that frame cannot be trusted. The caller should close the connection. Payloads before the bad frame have been
   * delivered by then. Errors: FrameError `damaged`, `version`, `too-large`; `broken` on every later call.
   */
  push(bytes: Uint8Array, payload: (bytes: Uint8Array) => void): void {
    if (this.#broken !== undefined) throw new FrameError('broken', `the stream broke before: ${this.#broken.message}`);
    if (bytes.length === 0) return;
    this.#pieces.push(bytes);
    this.#held += bytes.length;
    try {
      for (;;) {
        if (this.#whole === 0) {
          if (this.#held < FRAME_HEADER_BYTES) return;
          this.#whole = FRAME_HEADER_BYTES + this.#announcedLength();
        }
        if (this.#held < this.#whole) return;
        const joined = this.#join();
        const whole = this.#whole;
        const rest = joined.subarray(whole);
        this.#whole = 0;
        this.#held = rest.length;
        this.#pieces = rest.length === 0 ? [] : [rest];
        payload(decodeFrame(joined.subarray(0, whole)));
      }
    } catch (error) {
      if (error instanceof FrameError) {
        this.#broken = error;
        this.#pieces = [];
        this.#held = 0;
      }
      throw error;
    }
  }

  #announcedLength(): number {
    const first = this.#pieces[0];
    const start = first !== undefined && first.length >= 4 ? first : this.#join();
    const length = new DataView(start.buffer, start.byteOffset, 4).getUint32(0);
    if (length > this.#payloadBytesMax) {
      throw new FrameError('too-large', `the header announces ${length} bytes, the reader accepts ${this.#payloadBytesMax}`);
    }
    return length;
  }

  #join(): Uint8Array {
    const only = this.#pieces[0];
    if (this.#pieces.length === 1 && only !== undefined) return only;
    const joined = new Uint8Array(this.#held);
    let at = 0;
    for (const piece of this.#pieces) {
      joined.set(piece, at);
      at += piece.length;
    }
    this.#pieces = [joined];
    return joined;
  }
}
