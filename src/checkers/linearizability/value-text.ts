/** Values of histories, compared and shown by their contents: maps without regard to the order of their keys, integers of any size exactly. */

export type Json = string | number | boolean | bigint | null | readonly Json[] | { readonly [key: string]: Json };

/** JSON with sorted keys. Two values have the same text if and only if they are equal. */
export function valueText(value: Json | undefined): string {
  if (value === undefined) return 'null';
  if (typeof value === 'bigint' || (typeof value === 'number' && Number.isFinite(value))) return value.toString();
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) {
    const items = value as readonly Json[];
    // Much faster for lists of numbers and strings, which histories have most.
    return items.some((item) => typeof item === 'object' || typeof item === 'bigint')
      ? `[${items.map(valueText).join(',')}]`
      : JSON.stringify(items);
  }
  const map = value as { readonly [key: string]: Json };
  const entries = Object.keys(map)
    .sort()
    .map((key) => `${JSON.stringify(key)}:${valueText(map[key])}`);
  return `{${entries.join(',')}}`;
}

export function sameValue(a: Json, b: Json): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item: Json, at) => sameValue(item, b[at] as Json));
  return valueText(a) === valueText(b);
}

/** For JSON documents, which have no integers above 2^53: these become texts. */
export function documentValue(value: Json): Json {
  if (typeof value === 'bigint') return value.toString();
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return (value as readonly Json[]).map(documentValue);
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, documentValue(item)]));
}
