/** A time limit for hosts and disks, which may never answer. */
import type { Clock, Micros } from '../../core/ports.js';

/** Settles like the operation, or rejects with the error of `late` after this time. The operation is not stopped. */
export function within<T>(clock: Clock, micros: Micros, operation: Promise<T>, late: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(micros, () => reject(late()));
    void operation.then(resolve, reject).then(() => timer.cancel());
  });
}
