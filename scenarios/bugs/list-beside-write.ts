/** A stored key that the code writes while a list is being read is missing from that list, although it exists before and after. */
import type { MakeKv } from '../../src/kelpie/storage/kv.js';
import { kelpieBug } from './bug.js';

const withoutOverwritten =
  (buffered: MakeKv): MakeKv =>
  (...settings) => {
    const kv = buffered(...settings);
    const reading = async <Item>(list: Promise<readonly Item[]>, keyOf: (item: Item) => string): Promise<readonly Item[]> => {
      const before = new Set(kv.writes().entries.keys());
      return (await list).filter((item) => before.has(keyOf(item)) || !kv.writes().entries.has(keyOf(item)));
    };
    return {
      get: (key) => kv.get(key),
      has: (key) => kv.has(key),
      list: (prefix, options) => reading(kv.list(prefix, options), (key) => key),
      range: (begin, end, options) => reading(kv.range(begin, end, options), ({ key }) => key),
      set: (key, value) => kv.set(key, value),
      delete: (key) => kv.delete(key),
      clear: () => kv.clear(),
      writes: () => kv.writes(),
    };
  };

export const listBesideWrite = kelpieBug({
  id: 'list-beside-write',
  summary: 'A list of keys misses a stored key that the same invocation overwrites meanwhile',
  violates: 'actors-follow-the-model',
  scenarios: ['phantom-list', 'generated-actors'],
  parts: ({ kv }) => ({ kv: withoutOverwritten(kv) }),
});
