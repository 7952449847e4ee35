/**
 * async-cache-dedupe 3.4.0: a fresh value is removed.
 *
 * The documentation says that results are cached for up to `ttl` seconds. It calls this a maximum. The first read after the expiry plans
 * the removal of the old entry, and fetches. When the fetch ends before the removal, the new value is removed, and the next read fetches
 * again.
 *
 * It prints:
 *   fetched after 0 s
 *   fetched after 7 s
 *   fetched after 8 s
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { createCache } from 'async-cache-dedupe';

const cache = createCache({ ttl: 5, storage: { type: 'memory' } });
cache.define('read', async () => console.log(`fetched after ${Math.round(performance.now() / 1000)} s`));
await cache.read('key');
await sleep(7000);
await cache.read('key'); // has expired
await sleep(1000);
await cache.read('key');
