/**
 * Stands in for the package `thread-stream`, in whose worker thread the transports of pino run. At its end that package blocks until the thread
 * has answered, which one thread cannot simulate. Here the transport runs in the process itself.
 */
import { EventEmitter } from 'node:events';
import type { Writable } from 'node:stream';

interface Options {
  readonly filename: string;
  readonly workerData?: unknown;
}

type Destination = Writable & { flushSync?(): void };
type Build = (workerData: unknown) => Destination | Promise<Destination>;

/** @param load imports a module in the process */
export function threadStream(load: (path: string) => Promise<object>, owner: Pick<NodeJS.Process, 'once' | 'stderr'>): unknown {
  return class ThreadStream extends EventEmitter {
    ready = false;
    closed = false;
    writableEnded = false;
    #destination: Destination | undefined;
    /** What was written before the transport had been loaded. */
    #early: string[] = [];
    /** What the running callback has written. Even `flushSync` does not finish a write that has begun. */
    #unflushed: string[] = [];

    constructor({ filename, workerData }: Options) {
      super();
      // No transport runs after the exit, and these lines often say why the program failed.
      owner.once('exit', (code) => {
        for (const text of code === 0 ? [] : [...this.#early, ...this.#unflushed]) owner.stderr.write(text);
      });
      this.#open(filename, workerData).catch((error: unknown) => process.nextTick(() => this.emit('error', error)));
    }

    get writable(): boolean {
      return !this.writableEnded;
    }

    write(text: string): boolean {
      if (this.#destination === undefined) this.#early.push(text);
      else this.#destination.write(text);
      if (this.ready && this.#unflushed.push(text) === 1) queueMicrotask(() => void this.#unflushed.splice(0));
      return true;
    }

    flush(flushed?: () => void): void {
      if (flushed === undefined) return;
      if (this.ready) setImmediate(flushed);
      else this.once('ready', () => setImmediate(flushed));
    }

    flushSync(): void {
      this.#destination?.flushSync?.();
    }

    end(): void {
      if (this.writableEnded) return;
      this.writableEnded = true;
      this.#destination?.end();
    }

    /** There is no thread that could keep the process running. */
    ref(): void {}
    unref(): void {}

    async #open(filename: string, workerData: unknown): Promise<void> {
      let build: unknown = await load(filename);
      // Compilers wrap a default export once more.
      for (let depth = 0; depth < 2 && typeof build === 'object'; depth++) build = (build as { readonly default?: unknown }).default;
      const destination = await (build as Build)(structuredClone(workerData));
      destination.on('error', (error) => this.emit('error', error));
      destination.on('close', () => {
        this.closed = true;
        this.emit('finish');
        this.emit('close');
      });
      for (const text of this.#early) destination.write(text);
      this.#early = [];
      this.#destination = destination;
      this.ready = true;
      this.emit('ready');
      if (this.writableEnded) destination.end();
    }
  };
}
