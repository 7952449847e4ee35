/** A cache in front of a slow store. No reader may see a value from before the last acknowledged write. */
import { type HostContext, simulation } from 'kelpie-dst';

const BUG = process.env['BUG'] === '1';
const WRITES = 5;

/** Keeps one value, and takes its time. */
function store(host: HostContext) {
  let value = 0;
  host.handle(async (request) => {
    await host.sleep(host.random.int(10));
    if (request !== 'read') value = Number(request);
    const answer = value;
    await host.sleep(host.random.int(10));
    return answer;
  });
}

function cache(host: HostContext) {
  let cached: number | undefined;
  /** Readers that miss at the same time share one request to the store. */
  let loading: Promise<number> | undefined;

  host.handle(async (request) => {
    if (request !== 'read') {
      try {
        return await host.request('store', request);
      } finally {
        cached = undefined;
        loading = undefined;
      }
    }
    if (cached !== undefined) return cached;
    const load = (loading ??= host.request('store', 'read').then(Number));
    try {
      const value = await load;
      // After a write it is another load or none, and this value may be the old one.
      if (loading === load || BUG) cached = value;
      return value;
    } finally {
      if (loading === load) loading = undefined;
    }
  });
}

export default simulation('a read sees the last write', async (sim) => {
  let written = 0;
  sim.host('store', store);
  sim.host('cache', cache);
  const writer = sim.host('writer', async (host) => {
    for (let value = 1; value <= WRITES; value++) {
      await host.request('cache', value);
      written = value;
      await host.sleep(host.random.int(50));
    }
  });
  const readers = ['ann', 'ben'].map((name) =>
    sim.host(name, async (host) => {
      while (written < WRITES) {
        const expected = written;
        const seen = Number(await host.request('cache', 'read'));
        sim.assert(seen >= expected, `the cache still answers ${seen} after ${expected} was written`);
        sim.sometimes('a reader sees a write before it is acknowledged', seen > expected);
        await host.sleep(host.random.int(20));
      }
    }),
  );
  await Promise.all([writer, ...readers].map((host) => host.finished));
});
