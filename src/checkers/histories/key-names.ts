/** Names for the keys of a history. The checkers tell keys apart by them, and reports show them. */
import { type Json, valueText } from '../linearizability/value-text.js';

/** A string without its quotes. So `1` and `"1"` get the same name. */
export const plainName = (key: Json): string => (typeof key === 'string' ? key : valueText(key));

/** Gives distinct keys distinct names: plain ones if that is enough for these keys, and otherwise JSON. */
export function keyNames(keys: Iterable<Json>): (key: Json) => string {
  const distinct = new Set(keys);
  for (const key of distinct) if (typeof key !== 'string' && distinct.has(valueText(key))) return valueText;
  return plainName;
}
