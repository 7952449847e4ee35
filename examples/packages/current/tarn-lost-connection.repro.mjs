/**
 * tarn 3.1.2: a connection is lost.
 *
 * The documentation says that `numUsed` is the number of non-free resources, and that the pool should never end up full of unusable ones.
 * When the abort comes a few microtasks later, the caller is rejected and the connection stays in use. Nobody has it, so nobody can
 * release it.
 *
 * It prints:
 *   the only caller was aborted
 *   operation timed out for an unknown reason; used: 1
 */
import { Pool } from 'tarn';

const pool = new Pool({ create: async () => ({}), destroy() {}, min: 0, max: 1, acquireTimeoutMillis: 1000 });
const connection = await pool.acquire().promise;
const next = pool.acquire();
pool.release(connection);
for (let turn = 0; turn < 3; turn++) await Promise.resolve();
next.abort();
await next.promise.catch((error) => console.log(`the only caller was ${error.message}`));
await pool.acquire().promise.catch((error) => console.log(`${error.message}; used: ${pool.numUsed()}`));
// The pool's timer would keep the process running.
process.exit();
