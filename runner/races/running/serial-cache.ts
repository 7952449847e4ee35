/** The results of serial runs, which many trials are compared with. */
import type { RunResult } from './planned-run.js';

/** Those that were used last stay. The first turn of a route leaves about 25. */
const RESULTS_MAX = 1_500;

export class SerialCache {
  readonly #results = new Map<string, RunResult>();

  get(key: string): RunResult | undefined {
    return this.#results.get(key);
  }

  keep(key: string, result: RunResult): void {
    this.#results.delete(key);
    this.#results.set(key, result);
    const [oldest = key] = this.#results.keys();
    if (this.#results.size > RESULTS_MAX) this.#results.delete(oldest);
  }

  dropWarmResults(): void {
    for (const [key, { run }] of this.#results) if (run === undefined) this.#results.delete(key);
  }

  learnFrom(other: SerialCache): void {
    for (const [key, result] of other.#results) if (!this.#results.has(key)) this.keep(key, result);
  }
}
