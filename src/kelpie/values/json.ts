/** Plain JSON: payloads, answers, states and stored values. */
import { KelpieError } from './errors.js';
import { messageOf } from '../../core/values.js';

export type Json = string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

/** Shorter texts are mostly ASCII names, for which a loop is several times faster than the encoder. */
const SHORT = 120;

export function utf8(text: string): Uint8Array {
  if (text.length > SHORT) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit > 127) return encoder.encode(text);
    bytes[i] = unit;
  }
  return bytes;
}

/** Throws TypeError for invalid UTF-8. */
export const fromUtf8 = (bytes: Uint8Array): string => decoder.decode(bytes);

/**
 * JSON text of a value from an actor or a caller; `undefined` becomes null, and fields that are undefined are left out. `what` names the
 * value in errors. Errors: `invalid-argument` for what JSON cannot hold, such as functions, maps, NaN and cycles.
 */
export function toJsonText(value: unknown, what: string): string {
  let text: string | undefined;
  let lost: string | undefined;
  try {
    text = JSON.stringify(value === undefined ? null : value);
    // Either may exhaust the stack on a deeply nested value.
    lost = isKept(value) ? undefined : lostIn(value, '');
  } catch (error) {
    throw new KelpieError('invalid-argument', `${what} must be plain JSON: ${messageOf(error)}`);
  }
  if (text === undefined) throw new KelpieError('invalid-argument', `${what} must be plain JSON, is a ${typeof value}`);
  if (lost !== undefined) throw new KelpieError('invalid-argument', `${what} must be plain JSON: ${lost} would be lost`);
  return text;
}

/** Levels that the messages and records of the runtime may add around a value, with room for the calls that encode them. */
const ENVELOPE_LEVELS = 50;

/** Parsing takes any depth, but encoding only as much as the stack allows. Errors: `invalid-argument`. */
export function checkNesting(parsed: Json, what: string): void {
  let wrapped = parsed;
  for (let level = 0; level < ENVELOPE_LEVELS; level++) wrapped = [wrapped];
  try {
    JSON.stringify(wrapped);
  } catch (error) {
    throw new KelpieError('invalid-argument', `${what} must be less deeply nested`, { cause: error });
  }
}

/** Whether JSON text holds everything in the value. JSON.stringify makes `{}` of a map and null of NaN, and leaves functions out. */
function isKept(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || value === null) return typeof value !== 'function' && typeof value !== 'symbol';
  if (Array.isArray(value)) {
    for (const item of value) if (!isKept(item)) return false;
    return true;
  }
  // What an object with this method stores is its own choice.
  if (typeof (value as { readonly toJSON?: unknown }).toJSON === 'function') return true;
  if (!isRecord(value)) return false;
  for (const key in value) {
    if (Object.hasOwn(value, key) && !isKept((value as Readonly<Record<string, unknown>>)[key])) return false;
  }
  return true;
}

function isRecord(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.prototype.toString.call(value) === '[object Object]';
}

/** Place and kind of the first part that JSON does not hold. */
function lostIn(value: unknown, path: string): string {
  if (typeof value === 'object' && value !== null && isRecord(value)) {
    for (const [key, item] of Object.entries(value)) if (!isKept(item)) return lostIn(item, path === '' ? key : `${path}.${key}`);
  }
  if (Array.isArray(value)) {
    const index = value.findIndex((item) => !isKept(item));
    if (index >= 0) return lostIn(value[index], `${path}[${index}]`);
  }
  const kind =
    typeof value === 'object' ? Object.prototype.toString.call(value).slice(8, -1) : typeof value === 'number' ? value : typeof value;
  return path === '' ? `the ${kind}` : `the ${kind} in ${path}`;
}

/** Errors: `too-large` when the text has more than `bytesMax` bytes of UTF-8. */
export function checkTextBytes(text: string, bytesMax: number, what: string): void {
  // A UTF-16 unit takes at most three bytes of UTF-8.
  if (text.length * 3 <= bytesMax) return;
  const bytes = utf8(text).length;
  if (bytes > bytesMax) throw new KelpieError('too-large', `${what} has ${bytes} bytes, at most ${bytesMax} are allowed`);
}

export const copyOf = (value: Json): Json =>
  typeof value === 'object' && value !== null ? (JSON.parse(JSON.stringify(value)) as Json) : value;
