/**
 * tarn 3.1.2: a free connection is not handed out.
 *
 * The documentation says that an `acquire` is rejected after `acquireTimeoutMillis` "if a resource cannot be acquired", and that `abort`
 * ends one. When a caller aborts in the moment in which it is served, its connection becomes free again, and the caller behind it is not
 * served. It waits until its timeout or until another call makes the pool look again.
 *
 * It prints:
 *   operation timed out for an unknown reason; free: 1
 */
import { Pool } from 'tarn';

const pool = new Pool({ create: async () => ({}), destroy() {}, min: 0, max: 1, acquireTimeoutMillis: 1000 });
const connection = await pool.acquire().promise;
const first = pool.acquire();
const second = pool.acquire();
first.promise.catch(() => {});
pool.release(connection);
first.abort();
await second.promise.catch((error) => console.log(`${error.message}; free: ${pool.numFree()}`));
// The pool's timer would keep the process running.
process.exit();
