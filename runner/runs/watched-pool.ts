/** A list of watched threads, and the orders that wait for one of them. */
import { setMaxListeners } from 'node:events';
import { FOR_RUNS, tuneEngine, type Tuning } from './engine-flags.js';
import { Progress } from './progress.js';
import { HANG_TIMEOUT_MS, LOADING_MS_MAX } from './stall.js';
import { HEAP_MB_MAX } from './watchdog.js';
import { type Answered, WatchedThread } from './watched-thread.js';

export interface WatchedPoolOptions {
  readonly workers: number;
  /** CPU time without a new event after which a run counts as hung; 10 s when absent. */
  readonly hangTimeoutMs?: number;
  /** Heap of each worker in megabytes; 2048 when absent. */
  readonly heapMbMax?: number;
  /** Ends the running orders. `run` then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** A thread that has loaded the program already. It is the first of the pool. */
  readonly kept?: WatchedThread | undefined;
}

/** `died`: the order hung or ended its worker in the `nth` of its runs, from 0. */
export type Attempt<Answer> = Answered<Answer> | { readonly kind: 'died'; readonly nth: number };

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
  readonly #threads: readonly WatchedThread[];
  /** The last one is used first, so that few threads have to load the program. */
  readonly #idle: WatchedThread[];
  readonly #waiting: PromiseWithResolvers<WatchedThread>[] = [];

  /** @param tuning with `'none'`, V8 keeps its flags. */
  constructor(options: WatchedPoolOptions, tuning: Tuning | 'none' = FOR_RUNS) {
    const { workers, signal, kept } = options;
    this.workers = workers;
    this.hangTimeoutMs = options.hangTimeoutMs ?? HANG_TIMEOUT_MS;
    this.heapMbMax = options.heapMbMax ?? HEAP_MB_MAX;
    this.#signal = signal;
    // Each running order adds a listener.
    if (signal !== undefined) setMaxListeners(0, signal);
    // Flags must be set before a thread starts.
    if (tuning !== 'none' && kept === undefined) tuneEngine(workers, tuning.flags);
    const limits = { maxOldGenerationSizeMb: this.heapMbMax, ...(tuning !== 'none' && { maxYoungGenerationSizeMb: tuning.youngMb }) };
    this.#threads = Array.from({ length: workers }, (_, nth) => (nth === 0 && kept ? kept : new WatchedThread(limits)));
    this.#idle = this.#threads.toReversed();
  }

  /**
   * Rejects when aborted, if a real server fails, and if an order never began.
   * @param worker The module whose default export takes the order.
   * @param onBegin is called when a thread is free. If it throws, the order does not begin.
   * @param signal replaces that of the pool for this order.
   * @param loadsMax how many workers in turn may be too slow to begin it.
   */
  async run<Order extends object, Answer>(
    worker: URL,
    order: Order,
    onBegin?: () => void,
    signal = this.#signal,
    loadsMax = LOADS_MAX,
  ): Promise<Attempt<Answer>> {
    signal?.throwIfAborted();
    const thread = await this.#takeThread();
    try {
      signal?.throwIfAborted();
      onBegin?.();
      for (let loads = 1; loads <= loadsMax; loads++) {
        const attempt = await this.#attempt<Answer>(thread, worker, order, signal);
        if (attempt !== 'never-began') return attempt;
      }
      throw new Error(neverBegan);
    } finally {
      this.#freeThread(thread);
    }
  }

  async #attempt<Answer>(
    thread: WatchedThread,
    worker: URL,
    order: object,
    signal?: AbortSignal,
  ): Promise<Attempt<Answer> | 'never-began'> {
    const progress = new Progress();
    const isLoading = (): boolean => progress.read().events === 0;
    const busyThreads = (): number => this.workers - this.#idle.length;
    const watch = { progress, hangTimeoutMs: this.hangTimeoutMs, isLoading, busyThreads, signal };
    const result = await thread.run<Answer>(worker, order, watch).catch((error: unknown) => {
      if (signal?.aborted === true) this.cutOff.add(order);
      throw error;
    });
    if (result.kind === 'answered') return result;
    if (progress.nth >= 0) return { kind: 'died', nth: progress.nth };
    // The simulation did not get through the run that prepares it.
    if (!isLoading()) return { kind: 'died', nth: 0 };
    // The thread was too slow, as on a machine with much other work.
    if (result.kind === 'stuck') return 'never-began';
    // No run had begun, so the error is not caused by the program, and another attempt would fail too.
    throw result.kind === 'threw' ? result.error : new Error(`a worker thread ended with exit code ${result.code} before its first run`);
  }

  #takeThread(): Promise<WatchedThread> {
    const taken = Promise.withResolvers<WatchedThread>();
    const thread = this.#idle.pop();
    if (thread === undefined) this.#waiting.push(taken);
    else taken.resolve(thread);
    return taken.promise;
  }

  #freeThread(thread: WatchedThread): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#idle.push(thread);
    else next.resolve(thread);
  }

  /** Orders that still wait for a thread reject. */
  async end(): Promise<void> {
    for (const { reject } of this.#waiting.splice(0)) reject(this.#signal?.reason ?? new Error('the pool has ended'));
    await Promise.all(this.#threads.map((thread) => thread.end()));
  }
}
