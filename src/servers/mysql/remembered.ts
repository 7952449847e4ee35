const ENTRIES_MAX = 500;
const LENGTH_MAX = 4_000;

/** Remembers what was read from the latest short statements, since a service that polls sends the same ones for hours. */
export function remembered<T>(read: (sql: string) => T): (sql: string) => T {
  const known = new Map<string, T>();
  return (sql) => {
    const result = known.get(sql) ?? read(sql);
    if (known.size === ENTRIES_MAX) known.clear();
    if (sql.length <= LENGTH_MAX) known.set(sql, result);
    return result;
  };
}
