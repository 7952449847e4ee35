/**
 * Inside the client and the simulated database, a key is a string with one character for each byte. The order of code units is the order of bytes, and a
 * Map can use such keys. Values remain bytes.
 */
import type { Bytes } from '../core/ports.js';

/** End of the ordinary key space. Keys from here on belong to the system. */
export const KEYS_END = '\xff';

/** Number of arguments passed to `fromCharCode` at once. Engines accept many more. */
const CHUNK = 4096;

/** Most keys are no longer. */
const SHORT = 128;
/** An array for each short length. V8 passes the items of an ordinary array much faster than those of a typed one. */
const codes = Array.from({ length: SHORT + 1 }, (_, length) => Array.from({ length }, () => 0));

function shortCharacters(bytes: Bytes): string {
  const own = codes[bytes.length] as number[]; // the caller has checked the length
  for (let at = 0; at < own.length; at++) own[at] = bytes[at] ?? 0;
  return String.fromCharCode.apply(undefined, own);
}

export function toBinary(bytes: Bytes): string {
  const { length } = bytes;
  if (length <= SHORT) return shortCharacters(bytes);
  let text = '';
  for (let at = 0; at < length; at += CHUNK) text += characters(bytes.subarray(at, at + CHUNK));
  return text;
}

// `apply` accepts any array-like, but its type demands an array.
const characters = (bytes: Bytes): string => String.fromCharCode.apply(undefined, bytes as unknown as number[]);

export function fromBinary(text: string): Bytes {
  const { length } = text;
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** The first key after this one. */
export const keyAfter = (key: string): string => `${key}\0`;

export const later = (a: string, b: string): string => (a < b ? b : a);
export const earlier = (a: string, b: string): string => (a < b ? a : b);

export function equalBytes(a: Bytes | undefined, b: Bytes | undefined): boolean {
  if (a === b) return true;
  if (a === undefined || b === undefined || a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
