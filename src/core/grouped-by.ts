/** `Map.groupBy`, with a type that says that no group is empty. The groups are in the order of their first items. */
export function groupedBy<T>(items: readonly T[], keyOf: (item: T) => string): ReadonlyMap<string, [T, ...T[]]> {
  return Map.groupBy(items, (item) => keyOf(item)) as Map<string, [T, ...T[]]>;
}
