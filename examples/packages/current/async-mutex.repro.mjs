/**
 * async-mutex 0.5.0: a caller that has timed out blocks others.
 *
 * The documentation says that a semaphore is acquired "once its value is greater or equal to `weight`", and that `withTimeout` limits how
 * long a program waits. A caller that has timed out keeps its place in the queue. Callers behind it wait, although the weight that they
 * request is free.
 *
 * It prints:
 *   both: timeout while waiting for mutex to become available
 *   one, with 1 free: timeout while waiting for mutex to become available
 */
import { Semaphore, withTimeout } from 'async-mutex';

const semaphore = new Semaphore(2);
await semaphore.acquire(1);
await withTimeout(semaphore, 100)
  .acquire(2)
  .catch((error) => console.log(`both: ${error.message}`));
const one = withTimeout(semaphore, 1000).acquire(1);
await one.catch((error) => console.log(`one, with ${semaphore.getValue()} free: ${error.message}`));
