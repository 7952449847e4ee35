/** The many forms in which `read` and `write` take their buffer. */
import { bufferOf, bytesOf, dataOf, integer, type Options } from './arguments.js';
import { outOfRange, wrongType, wrongValue } from './errors.js';

export interface Transfer {
  /** What the program passed. Callbacks return it. */
  readonly buffer: unknown;
  /** The part of it to read into or to write. */
  readonly bytes: Uint8Array;
  readonly position: unknown;
}

const BUFFER_BYTES = 16_384;

const isOptions = (value: unknown): value is Options | null =>
  typeof value === 'object' && !ArrayBuffer.isView(value) && !Array.isArray(value);

/** `[buffer, offset, length, position]`, `[buffer, options]`, `[options]` or nothing. */
export function readTransfer([first, second, third, fourth]: readonly unknown[]): Transfer {
  const alone = first === undefined || isOptions(first);
  const options = alone ? first : isOptions(second) ? second : undefined;
  const buffer = alone ? (options?.buffer === undefined ? Buffer.alloc(BUFFER_BYTES) : options.buffer) : first;
  const all = bytesOf(bufferOf(buffer));
  const given = alone || isOptions(second) ? options : { offset: second, length: third, position: fourth };
  const offset = integer(given?.offset ?? 0, 'offset', 0);
  const length = Math.trunc(Number(given?.length ?? all.length - offset));
  const position = given?.position;
  if (length === 0) return { buffer, bytes: all.subarray(0, 0), position };
  if (all.length === 0) throw wrongValue('buffer', buffer, 'is empty and cannot be written');
  if (length < 0) throw outOfRange('length', '>= 0', length);
  if (offset + length > all.length) throw outOfRange('length', `<= ${all.length - offset}`, length);
  if (position !== undefined && position !== null && typeof position !== 'number' && typeof position !== 'bigint') {
    throw wrongType('position', 'an integer or bigint', position);
  }
  return { buffer, bytes: all.subarray(offset, offset + length), position };
}

/** `[buffer, offset, length, position]`, `[buffer, options]` or `[text, position, encoding]`. */
export function writeTransfer([buffer, second, third, fourth]: readonly unknown[]): Transfer {
  if (!ArrayBuffer.isView(buffer)) {
    return { buffer, bytes: dataOf(buffer, third, 'buffer'), position: typeof second === 'number' ? second : null };
  }
  const all = bytesOf(buffer);
  const given = isOptions(second) ? (second ?? {}) : { offset: second, length: third, position: fourth };
  const offset = integer(given.offset ?? 0, 'offset', 0);
  const length = typeof given.length === 'number' ? given.length : all.length - offset;
  if (offset > all.length) throw outOfRange('offset', `<= ${all.length}`, offset);
  if (length > all.length - offset) throw outOfRange('length', `<= ${all.length - offset}`, length);
  if (length < 0) throw outOfRange('length', '>= 0', length);
  integer(length, 'length', 0, 2 ** 31 - 1);
  const { position } = given;
  return { buffer, bytes: all.subarray(offset, offset + length), position: typeof position === 'number' ? position : null };
}
