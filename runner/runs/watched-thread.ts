/**
 * A worker thread and its watchdog. It takes one order at a time, and keeps its loaded modules, so later orders find the program under test
 * already compiled. An order that hangs, throws or ends the worker does not end the tool: the next order gets a new worker.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort, type ResourceLimits, Worker } from 'node:worker_threads';
import { isServerError, serverError } from '../../src/core/real-servers.js';
import { printError } from '../output/print.js';
import type { Progress } from './progress.js';
import type { FromThread, Task } from './thread-entry.js';
import { startWatchdog } from './watchdog.js';

export interface Watch<Notice> {
  /** The order reports to it. */
  readonly progress: Progress;
  /** CPU time without progress after which the order counts as hung. With `Infinity`, none does. */
  readonly hangTimeoutMs: number;
  /** Loading has a wider bound than a run. */
  isLoading(): boolean;
  /** How many threads share the CPU time of the process now; 1 when absent. */
  busyThreads?(): number;
  onNotice?(notice: Notice): void;
  /** Ends the worker. */
  readonly signal?: AbortSignal | undefined;
}

export type Death =
  /** `bound` is the one that was reached, in words. */
  | { readonly kind: 'stuck'; readonly bound: string; readonly isLoading: boolean }
  | { readonly kind: 'threw'; readonly error: Error & { readonly code?: string } }
  | { readonly kind: 'exited'; readonly code: number };

export interface Answered<Answer> {
  readonly kind: 'answered';
  readonly answer: Answer;
}

interface Started {
  readonly worker: Worker;
  readonly port: MessagePort;
}

export class WatchedThread {
  readonly #limits: ResourceLimits;
  #started: Started | undefined;
  /** Gets what happens to the current order. */
  #listener: ((event: FromThread | Death) => void) | undefined;

  /** The first order starts the worker. */
  constructor(limits: ResourceLimits) {
    this.#limits = limits;
  }

  /**
   * After a death, the worker has ended and takes no more CPU time. Rejects when aborted, and if a real server fails.
   * @param module its default export takes the order; see `thread-entry.ts`.
   */
  async run<Answer, Notice = never>(module: URL, order: object, watch: Watch<Notice>): Promise<Answered<Answer> | Death> {
    watch.signal?.throwIfAborted();
    const result = await this.#watched({ module: module.href, order, progress: watch.progress.buffer }, watch);
    if (result?.kind === 'answered') return result as Answered<Answer>;
    await this.end();
    if (result === undefined) throw watch.signal?.reason;
    if (result.kind === 'threw' && isServerError(result.error)) throw serverError(result.error.message);
    return result;
  }

  /** Undefined if it was aborted. */
  async #watched<Notice>(task: Task, watch: Watch<Notice>): Promise<Answered<unknown> | Death | undefined> {
    const { worker, port } = (this.#started ??= this.#start());
    port.postMessage(task);
    const { promise, resolve } = Promise.withResolvers<Answered<unknown> | Death | undefined>();
    this.#listener = (event) => (event.kind === 'notice' ? watch.onNotice?.(event.notice as Notice) : resolve(event));
    const abort = (): void => resolve(undefined);
    watch.signal?.addEventListener('abort', abort);
    const watchdog = startWatchdog(watch.hangTimeoutMs, {
      read: () => watch.progress.steps(),
      isLoading: () => watch.isLoading(),
      threads: () => watch.busyThreads?.() ?? 1,
      stuck: (bound, isLoading) => resolve({ kind: 'stuck', bound, isLoading }),
    });
    worker.ref();
    try {
      return await promise;
    } finally {
      // An idle thread does not keep the process alive, but one that is being terminated must.
      if (this.#started !== undefined) worker.unref();
      watchdog.end();
      watch.signal?.removeEventListener('abort', abort);
      this.#listener = undefined;
    }
  }

  #start(): Started {
    const { port1: port, port2 } = new MessageChannel();
    const entry = new URL('./thread-entry.js', import.meta.url);
    const worker = new Worker(entry, { workerData: port2, transferList: [port2], resourceLimits: this.#limits });
    const receive = (message: FromThread): void =>
      this.#listener?.(message.kind === 'threw' ? { ...message, error: Object.assign(new Error(), message.error) } : message);
    const die = (death: Death): void => {
      if (this.#started?.worker !== worker) return;
      this.#started = undefined;
      // Its last messages may still be waiting.
      for (let last = receiveMessageOnPort(port); last; last = receiveMessageOnPort(port)) receive(last.message as FromThread);
      if (this.#listener !== undefined) this.#listener(death);
      else if (death.kind === 'threw') printError(`an idle worker died and was replaced: ${death.error.message}`);
    };
    port.on('message', receive).unref();
    worker.on('error', (error) => die({ kind: 'threw', error: error instanceof Error ? error : new Error(String(error)) }));
    worker.on('exit', (code) => die({ kind: 'exited', code }));
    return { worker, port };
  }

  /** Ends the worker. Its order, if it has one, gets the result `exited`. */
  async end(): Promise<void> {
    const started = this.#started;
    if (started === undefined) return;
    const listener = this.#listener;
    this.#started = undefined;
    started.port.close();
    const code = await started.worker.terminate();
    listener?.({ kind: 'exited', code });
  }
}
