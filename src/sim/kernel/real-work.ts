/** Real work that processes have asked for and that has not begun. Simulated time stands still while it is done. */
import type { Process } from './process.js';

export class RealWork {
  readonly waiting: { readonly owner: Process; readonly begin: () => Promise<() => void> }[] = [];

  add<T>(owner: Process, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const begin = (): Promise<() => void> =>
        work().then(
          (value) => () => resolve(value),
          (error) => () => reject(error),
        );
      this.waiting.push({ owner, begin });
    });
  }

  /** Does all of it. @param done called in the order of the requests, with the function that continues the process */
  async run(done: (owner: Process, proceed: () => void) => void): Promise<void> {
    const waiting = this.waiting.splice(0);
    const ends = await Promise.all(waiting.map(({ begin }) => begin()));
    for (const [index, { owner }] of waiting.entries()) done(owner, () => ends[index]?.());
  }
}
