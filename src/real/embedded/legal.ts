/** Checks of keys, values, ranges and selectors, with FoundationDB's limits and error codes. */
import { type Bytes, DatabaseError, databaseErrorCode as code, type KeySelector } from '../../core/ports.js';
import { VALUE_BYTES_MAX } from './atomics.js';
import { compareKeys, copyOf, END_KEY } from './key-order.js';

const KEY_BYTES_MAX = 10_000;

export function checkReadKey(key: Bytes): void {
  if (compareKeys(key, END_KEY) >= 0) throw outside(key);
}

/** Returns false for a key that is too long to exist. */
export function checkKey(key: Bytes): boolean {
  checkReadKey(key);
  return key.length <= KEY_BYTES_MAX;
}

/** The place of a versionstamp, which follows a key or value, counts towards its length. */
export function checkWrite(key: Bytes, value: Bytes): void {
  if (!checkKey(key)) throw new DatabaseError(code.keyTooLarge, `a key of ${key.length} bytes is longer than ${KEY_BYTES_MAX}`);
  if (value.length > VALUE_BYTES_MAX) {
    throw new DatabaseError(code.valueTooLarge, `a value of ${value.length} bytes is longer than ${VALUE_BYTES_MAX}`);
  }
}

export function checkRange(begin: Bytes, end: Bytes): void {
  checkOrder(begin, end);
  checkBound(end);
}

export function checkOrder(begin: Bytes, end: Bytes): void {
  if (compareKeys(begin, end) > 0) throw new DatabaseError(code.invertedRange, 'the range begins after its end');
}

export function checkBound(bound: Bytes): void {
  if (compareKeys(bound, END_KEY) > 0) throw outside(bound);
}

/** Checks the selector and copies its key. */
export function ownSelector({ key, orEqual, offset }: KeySelector): KeySelector {
  if (!Number.isSafeInteger(offset))
    throw new DatabaseError(code.clientInvalidOperation, `the offset of a key selector must be an integer, is ${offset}`);
  checkBound(key);
  return { key: copyOf(key), orEqual, offset };
}

function outside(key: Bytes): DatabaseError {
  const beginning = Buffer.from(key.subarray(0, 8)).toString('hex');
  return new DatabaseError(
    code.keyOutsideLegalRange,
    `a key that begins ${beginning} (hex) is outside of the legal range, which ends at ff`,
  );
}
