/**
 * opossum 10.0.0: the breaker stays half open.
 *
 * The documentation says that a half-open breaker runs the next call: "If the action fails or times out, it immediately re-enters the
 * `open` state", from which it tries again after `resetTimeout`. When that call fails during the warm-up of `allowWarmUp`, the breaker
 * neither opens nor closes, and starts no timer. It rejects later calls, even when the service is back.
 *
 * It prints:
 *   half open: down
 *   3 s after the service is back: Breaker is open
 */
import { setTimeout as sleep } from 'node:timers/promises';
import CircuitBreaker from 'opossum';

let up = false;
const service = async () => {
  if (!up) throw new Error('down');
};
const breaker = new CircuitBreaker(service, { allowWarmUp: true, rollingCountTimeout: 1000, resetTimeout: 100 });
breaker.healthCheck(service); // fails, so that the breaker opens
await sleep(200);
await breaker.fire().catch((error) => console.log(`half open: ${error.message}`));
up = true;
await sleep(3000);
await breaker.fire().catch((error) => console.log(`3 s after the service is back: ${error.message}`));
