/** lru-cache 11.2.1 drops a fetched value when its caller has given up, although `ignoreFetchAbort` keeps it. lru-cache 11.2.2 keeps it. */
import { type Simulation, simulation } from 'kelpie-dst';
import type { LRUCache as BrokenCache } from 'lru-cache-broken';
import type { LRUCache as RepairedCache } from 'lru-cache-repaired';

export const fetchedValueIsKept = (LRUCache: typeof BrokenCache | typeof RepairedCache): Simulation =>
  simulation('lru-cache keeps what it fetched', async (sim) => {
    const fetchMethod = async (key: string) => {
      await sim.sleep(sim.random.int(20));
      return `value of ${key}`;
    };
    const cache = new LRUCache<string, string>({ max: 10, fetchMethod, ignoreFetchAbort: true, allowStaleOnFetchAbort: true });
    await cache.fetch('a', { signal: AbortSignal.timeout(sim.random.int(20)) });
    await sim.sleep(20);
    sim.assert(cache.get('a') === 'value of a', `'a' was fetched, and the cache has ${cache.get('a')}`);
  });
