/** Lists and ranges are read from the database only, and miss what the invocation itself has written and deleted. */
import { type MakeKv, StoreView } from '../../src/kelpie/storage/kv.js';
import { kelpieBug } from './bug.js';

const listFromDatabase =
  (buffered: MakeKv): MakeKv =>
  (runtime, held, view, ended) => {
    const kv = buffered(runtime, held, view, ended);
    const stored = () => buffered(runtime, held, new StoreView(runtime), ended);
    return {
      get: (key) => kv.get(key),
      has: (key) => kv.has(key),
      list: (prefix, options) => stored().list(prefix, options),
      range: (begin, end, options) => stored().range(begin, end, options),
      set: (key, value) => kv.set(key, value),
      delete: (key) => kv.delete(key),
      clear: () => kv.clear(),
      writes: () => kv.writes(),
    };
  };

export const phantomList = kelpieBug({
  id: 'phantom-list',
  summary: 'Lists of keys miss the writes and deletes of their own invocation',
  spec: { module: 'KelpieFDBTransaction', config: 'ReadPastBuffer' },
  violates: 'read-your-writes',
  scenarios: ['phantom-list', 'generated-actors'],
  parts: ({ kv }) => ({ kv: listFromDatabase(kv) }),
});
