/** `sessionStorage` of one process. Node's own belongs to the whole thread. */
export function sessionStorageOf(): object {
  const items = new Map<string, string>();
  const storage = Object.create(Storage.prototype) as object;
  const members: Readonly<Record<string, unknown>> = {
    key: (index: number) => [...items.keys()][index] ?? null,
    getItem: (key: unknown) => items.get(String(key)) ?? null,
    setItem: (key: unknown, value: unknown) => void items.set(String(key), String(value)),
    removeItem: (key: unknown) => void items.delete(String(key)),
    clear: () => items.clear(),
    get length() {
      return items.size;
    },
  };
  const isItem = (key: string | symbol): key is string => typeof key === 'string' && items.has(key);
  return new Proxy(storage, {
    get: (_storage, key) => Reflect.get(members, key) ?? (isItem(key) ? items.get(key) : undefined),
    set: (_storage, key, value) => items.set(String(key), String(value)).size > 0,
    has: (_storage, key) => key in members || isItem(key),
    deleteProperty: (_storage, key) => items.delete(String(key)) || true,
    ownKeys: () => [...items.keys()],
    getOwnPropertyDescriptor: (_storage, key) =>
      isItem(key) ? { value: items.get(key), writable: true, enumerable: true, configurable: true } : undefined,
  });
}
