/** Where two values first differ. */
import type { TraceValue } from '../../../src/core/ports.js';
import { isObject } from '../../../src/core/values.js';
import type { Fields } from './request.js';

type Part = TraceValue | undefined;

export interface Mismatch {
  readonly expected: string;
  readonly seen: string;
}

const SHOWN_MAX = 200;

function shown(value: Part): string {
  const text = value === undefined ? 'nothing' : JSON.stringify(value);
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}...` : text;
}

/** @param what names the whole value. */
export function mismatchOf(what: string, expected: Part, seen: Part, path: readonly string[] = []): Mismatch | undefined {
  if (expected === seen) return undefined;
  const here = (): Mismatch => ({
    expected: `${what} has ${shown(expected)}${path.length === 0 ? '' : ` at ${path.join('.')}`}`,
    seen: `it has ${shown(seen)}`,
  });
  if (!isObject(expected) || !isObject(seen) || Array.isArray(expected) !== Array.isArray(seen)) return here();
  const names = new Set([...Object.keys(expected), ...Object.keys(seen)]);
  // An object with other fields says more as a whole than by its first one.
  if (!Array.isArray(expected) && [...names].some((name) => !(name in expected && name in seen))) return here();
  for (const name of names) {
    const mismatch = mismatchOf(what, (expected as Fields)[name], (seen as Fields)[name], [...path, name]);
    if (mismatch !== undefined) return mismatch;
  }
  return undefined;
}
