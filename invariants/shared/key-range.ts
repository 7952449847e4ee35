/** Ranges of keys in the order of the database, which compares UTF-8 bytes. */

/** Sorts UTF-16 units like UTF-8: surrogates encode the highest code points, but are not the highest units. */
const rank = (unit: number): number => (unit < 0xd800 ? unit : unit < 0xe000 ? unit + 0x2000 : unit - 0x800);

function before(a: string, b: string): boolean {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const [x, y] = [a.charCodeAt(i), b.charCodeAt(i)];
    if (x !== y) return rank(x) < rank(y);
  }
  return a.length < b.length;
}

/** Whether the key is from `begin` (inclusive) to `end` (exclusive). Without an `end`: whether it starts with `begin`. */
export const inRange = (key: string, begin: string, end: string | null): boolean =>
  end === null ? key.startsWith(begin) : !before(key, begin) && before(key, end);
