/**
 * opossum 10.0.0: a rejection is shared after its cause is gone.
 *
 * With `coalesceResetOn: ['error', 'success', 'timeout']`, the documentation says, "only concurrent 'running' calls are coalesced". A
 * call that is rejected with `Semaphore locked` stays in the coalescing cache. Later calls of the same key get this rejection until
 * `coalesceTTL` is over, which is 10 s by default, even when nothing runs.
 *
 * It prints:
 *   while a runs: Semaphore locked
 *   3 s after a has ended: Semaphore locked
 */
import { setTimeout as sleep } from 'node:timers/promises';
import CircuitBreaker from 'opossum';

const breaker = new CircuitBreaker(() => sleep(100), {
  capacity: 1,
  coalesce: true,
  coalesceResetOn: ['error', 'success', 'timeout'],
});
const a = breaker.fire('a');
await breaker.fire('b').catch((error) => console.log(`while a runs: ${error.message}`));
await a;
await sleep(3000);
await breaker.fire('b').catch((error) => console.log(`3 s after a has ended: ${error.message}`));
