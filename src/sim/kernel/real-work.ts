/** Real work that processes have asked for and that has not begun. Simulated time stands still while it is done. */
import type { Process } from './process.js';

interface Continuation {
  readonly owner: Process;
  readonly proceed: () => void;
}

export class RealWork {
  readonly waiting: { readonly owner: Process; readonly isWithinEvent: boolean; readonly begin: () => Promise<() => void> }[] = [];
  /** Of work that is done, and belongs to the last event. */
  readonly interrupted: Continuation[] = [];

  add<T>(owner: Process, work: () => Promise<T>, isWithinEvent: boolean): Promise<T> {
    return new Promise((resolve, reject) => {
      const begin = (): Promise<() => void> =>
        work().then(
          (value) => () => resolve(value),
          (error) => () => reject(error),
        );
      this.waiting.push({ owner, isWithinEvent, begin });
    });
  }

  continues(process: Process): boolean {
    return this.waiting.some(({ owner }) => owner === process) || this.interrupted.some(({ owner }) => owner === process);
  }

  /** Does all of it. @param done called in the order of the requests, with the function that continues the process in a new event */
  async run(done: (owner: Process, proceed: () => void) => void): Promise<void> {
    const waiting = this.waiting.splice(0);
    const ends = await Promise.all(waiting.map(({ begin }) => begin()));
    for (const [index, { owner, isWithinEvent }] of waiting.entries()) {
      const proceed = (): void => ends[index]?.();
      if (isWithinEvent) this.interrupted.push({ owner, proceed });
      else done(owner, proceed);
    }
  }
}
