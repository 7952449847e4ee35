/** The number of leading items that satisfy `holds`, by binary search. No item after one that fails may satisfy it. */
export function countWhile<T>(items: readonly T[], holds: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const item = items[middle] as T; // low <= middle < high
    if (holds(item)) low = middle + 1;
    else high = middle;
  }
  return low;
}
