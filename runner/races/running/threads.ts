/** Makes the runs of a search on worker threads. */
import { NOT_PLAYED } from '../../../src/races/service/playing.js';
import { FOR_SERVICES } from '../../runs/engine-flags.js';
import { runCase } from '../../runs/run-case.js';
import type { Refusal } from '../../runs/simulate-case.js';
import { WatchedPool, type WatchedPoolOptions } from '../../runs/watched-pool.js';
import type { Order, Recorded } from './order.js';
import type { RacesAnswer, RacesOrder } from './races-worker.js';
import { adoptInputs } from '../../../src/node/real-inputs.js';

const WORKER = new URL('races-worker.js', import.meta.url);

export interface ThreadsOptions extends WatchedPoolOptions {
  /** The module that exports the catalogue. */
  readonly catalogueUrl: URL;
}

export class Threads {
  readonly #options: ThreadsOptions;
  readonly #pool: WatchedPool;

  constructor(options: ThreadsOptions) {
    this.#options = options;
    this.#pool = new WatchedPool(options, FOR_SERVICES);
  }

  async execute(order: Order, onBegin: () => void): Promise<Recorded> {
    const attempt = await this.#pool.run<RacesOrder, RacesAnswer | Refusal>(
      WORKER,
      { ...order, catalogueUrl: this.#options.catalogueUrl.href },
      onBegin,
    );
    if (attempt.kind === 'died') {
      // A new thread shows why the case has ended the previous one.
      const { run } = await runCase(order.run, this.#options);
      return { ...NOT_PLAYED, run, mistake: undefined };
    }
    if (typeof attempt.answer === 'string') throw new Error(attempt.answer);
    adoptInputs(attempt.answer.inputs);
    return attempt.answer.recorded;
  }

  end(): Promise<void> {
    return this.#pool.end();
  }
}
