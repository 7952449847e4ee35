/**
 * The thread of a failed run of Kelpie, which stays for the reruns. To load and compile Kelpie takes longer than all of these. A user's program gets a
 * new thread instead, since its modules may have kept state.
 */
import type { Worker } from 'node:worker_threads';
import type { CaseAnswer } from './case-pool-worker.js';

export class KeptThread {
  readonly catalogueUrl: URL;
  #worker: Worker | undefined;

  constructor(worker: Worker, catalogueUrl: URL) {
    this.#worker = worker;
    this.catalogueUrl = catalogueUrl;
    for (const end of ['error', 'exit']) worker.on(end, () => (this.#worker = undefined));
  }

  get isAlive(): boolean {
    return this.#worker !== undefined;
  }

  /** Takes the orders of `case-pool-worker.ts`, one at a time. Rejects if the thread dies, or if the signal ends it. */
  run(order: object, signal: AbortSignal): Promise<CaseAnswer> {
    const worker = this.#worker;
    return new Promise((resolve, reject) => {
      if (worker === undefined) return reject(new Error('the thread has ended'));
      const abort = (): void => void worker.terminate();
      const exit = (code: number): void => reject(new Error(`the thread has ended with exit code ${code}`));
      signal.addEventListener('abort', abort);
      worker.once('error', reject).once('exit', exit);
      worker.once('message', (answer: CaseAnswer) => {
        signal.removeEventListener('abort', abort);
        worker.off('error', reject).off('exit', exit);
        resolve(answer);
      });
      worker.postMessage(order);
    });
  }

  async end(): Promise<void> {
    await this.#worker?.terminate();
  }
}
