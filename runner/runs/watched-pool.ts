/**
 * Worker threads that are reused for many orders, with a watchdog for each order. If an order hangs, exhausts its memory or ends its
 * worker, this is reported instead of an answer, and the worker is replaced.
 */
import { setMaxListeners } from 'node:events';
import { Tinypool } from 'tinypool';
import { isServerError, serverError } from '../../src/core/real-servers.js';
import { HANG_TIMEOUT_MS, LOADING_MS_MAX } from './stall.js';
import { tuneEngine, type Tuning, YOUNG_MB } from './engine-flags.js';
import type { PoolTask } from './pool-entry.js';
import { HEAP_MB_MAX, startWatchdog } from './watchdog.js';
import { BatchProgress, type BatchProgressBuffers } from './batch-progress.js';
import type { KeptThread } from './kept-thread.js';
import { printError } from '../output/print.js';

export interface WatchedPoolOptions {
  readonly workers: number;
  /** CPU time without a new event after which a run counts as hung; 10 s when absent. */
  readonly hangTimeoutMs?: number;
  /** Heap of each worker in megabytes; 2048 when absent. */
  readonly heapMbMax?: number;
  /** Ends the running orders. `run` then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** For a `CasePool` with one worker: it takes the orders for as long as it lives. */
  readonly kept?: KeptThread | undefined;
}

/** `died`: the order hung or ended its worker in the `nth` of its runs, from 0. */
export type Attempt<Answer> = { readonly kind: 'answered'; readonly answer: Answer } | { readonly kind: 'died'; readonly nth: number };

/** How often an order is tried whose thread does not begin a run in time. */
const LOADS_MAX = 5;
const neverBegan = `${LOADS_MAX} worker threads in turn did not begin a run within ${LOADING_MS_MAX / 1_000} s each; use fewer with --workers, and check that loading the program ends`;

export class WatchedPool {
  readonly workers: number;
  readonly hangTimeoutMs: number;
  readonly heapMbMax: number;
  /** The orders that a signal has ended while a thread had them. */
  readonly cutOff = new WeakSet<object>();
  readonly #signal: AbortSignal | undefined;
  readonly #kept: KeptThread | undefined;
  readonly #tuning: Tuning | undefined;
  #pool: Tinypool | undefined;
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor({ workers, hangTimeoutMs = HANG_TIMEOUT_MS, heapMbMax = HEAP_MB_MAX, signal, kept }: WatchedPoolOptions, tuning?: Tuning) {
    this.workers = workers;
    this.#free = workers;
    this.hangTimeoutMs = hangTimeoutMs;
    this.heapMbMax = heapMbMax;
    this.#signal = signal;
    this.#kept = kept;
    this.#tuning = tuning;
    // Each waiting order adds a listener.
    if (signal !== undefined) setMaxListeners(0, signal);
    if (kept === undefined) this.#threads();
  }

  #threads(): Tinypool {
    if (this.#pool !== undefined) return this.#pool;
    const { workers, heapMbMax } = this;
    tuneEngine(workers, this.#tuning?.flags);
    this.#pool = new Tinypool({
      filename: new URL('./pool-entry.js', import.meta.url).href,
      minThreads: workers,
      maxThreads: workers,
      // A worker in an atomic wait cannot forward the output of its programs.
      useAtomics: false,
      resourceLimits: { maxOldGenerationSizeMb: heapMbMax, maxYoungGenerationSizeMb: this.#tuning?.youngMb ?? YOUNG_MB },
    });
    // A worker that dies between two orders is replaced. No order is lost.
    this.#pool.on('error', (error: Error) => printError(`an idle worker died and was replaced: ${error.message}`));
    return this.#pool;
  }

  /**
   * Rejects when aborted, if a real server fails, and if an order never began.
   * @param worker The module whose default export takes the order. A thread keeps its loaded modules, so later orders find the program
   *   under test already compiled.
   * @param onBegin is called when a thread is free. If it throws, the order does not begin.
   * @param signal replaces that of the pool for this order.
   * @param loadsMax how many threads in turn may be too slow to begin it.
   */
  async run<Order extends { readonly batchProgress: BatchProgressBuffers }, Answer>(
    worker: URL,
    order: Omit<Order, 'batchProgress'>,
    onBegin?: () => void,
    signal = this.#signal,
    loadsMax = LOADS_MAX,
  ): Promise<Attempt<Answer>> {
    signal?.throwIfAborted();
    // The watchdog starts only when a thread is free, because a waiting order does not hang.
    await this.#takeThread();
    try {
      signal?.throwIfAborted();
      onBegin?.();
      for (let loads = 1; ; loads++) {
        const attempt = await this.#watched<Answer>(worker, order, signal);
        if (attempt !== 'never-began') return attempt;
        if (loads === loadsMax) throw new Error(neverBegan);
      }
    } finally {
      this.#freeThread();
    }
  }

  async #watched<Answer>(worker: URL, order: object, signal: AbortSignal | undefined): Promise<Attempt<Answer> | 'never-began'> {
    const batchProgress = new BatchProgress();
    const ending = new AbortController();
    const abort = (): void => ending.abort();
    signal?.addEventListener('abort', abort);
    const watch = startWatchdog(this.hangTimeoutMs, {
      read: () => batchProgress.read(),
      isLoading: ({ events }) => events === 0,
      threads: () => this.workers - this.#free,
      stuck: abort,
    });
    try {
      const whole = { ...order, batchProgress: batchProgress.buffers };
      const answering =
        this.#kept?.isAlive === true
          ? this.#kept.run(whole, ending.signal)
          : this.#threads().run({ worker: worker.href, order: whole } satisfies PoolTask, { signal: ending.signal });
      return { kind: 'answered', answer: (await answering) as Answer };
    } catch (error) {
      if (signal?.aborted === true) this.cutOff.add(order);
      signal?.throwIfAborted();
      if (isServerError(error)) throw serverError(error.message);
      const { nth, exited, events } = batchProgress.read();
      // The simulation did not get through the run that prepares it.
      if (nth < 0 && events > 0) return { kind: 'died', nth: 0 };
      // The thread was too slow, as on a machine with much other work.
      if (nth < 0 && !exited && ending.signal.aborted) return 'never-began';
      // No run had begun, so the error is not caused by the program, and another attempt would fail too.
      if (nth < 0) throw error;
      return { kind: 'died', nth };
    } finally {
      watch.end();
      signal?.removeEventListener('abort', abort);
    }
  }

  #takeThread(): Promise<void> | undefined {
    if (this.#free === 0) return new Promise((go) => this.#waiting.push(go));
    this.#free--;
    return undefined;
  }

  #freeThread(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free++;
    else next();
  }

  async end(): Promise<void> {
    await Promise.all([this.#kept?.end(), this.#pool?.destroy()]);
  }
}
