/**
 * Keeps a map or set within its limit: beyond it, removes the oldest eighth and returns their keys. Removing them one at a time would cost
 * more the larger the map is, because each search for the oldest entry passes the places of those removed before.
 */
export function dropOldest<K>(entries: Map<K, unknown> | Set<K>, max: number): readonly K[] {
  if (entries.size <= max) return [];
  const dropped: K[] = [];
  const count = entries.size - max + (max >> 3);
  for (const oldest of entries.keys()) {
    if (dropped.length === count) break;
    entries.delete(oldest);
    dropped.push(oldest);
  }
  return dropped;
}
