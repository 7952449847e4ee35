/**
 * cacheable 2.5.0: an old value replaces a new one.
 *
 * The documentation says that `set` sets the value in the primary and the secondary store, and that `get` copies a value from the
 * secondary store when the primary one has none. When a `set` ends while a `get` waits for the secondary store, the `get` writes the
 * older value over the new one in the primary store. Later reads return the older value.
 *
 * It prints:
 *   the writer reads old, others read new
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cacheable, Keyv } from 'cacheable';

const remote = new Map();
const answer = (value) => sleep(10, value);
const store = { get: (key) => answer(remote.get(key)), set: (key, value) => answer(remote.set(key, value)), delete() {}, clear() {} };
const cacheOfAProcess = () => new Cacheable({ secondary: new Keyv({ store }) });
await cacheOfAProcess().set('key', 'old');
const cache = cacheOfAProcess();
const reading = cache.get('key');
await sleep(5);
await Promise.all([reading, cache.set('key', 'new')]);
console.log(`the writer reads ${await cache.get('key')}, others read ${await cacheOfAProcess().get('key')}`);
