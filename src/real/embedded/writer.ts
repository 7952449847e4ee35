/**
 * Commits in a thread of their own. LMDB's write lock is shared by all processes of a store. The thread takes it, commits and releases it
 * without the main thread, so code that blocks one node holds up no other. The main thread in turn waits for the lock or the disk only when the
 * process exits.
 */
import { Worker } from 'node:worker_threads';
import { databaseErrorCode as code, type Micros } from '../../core/ports.js';
import { messageOf } from '../../core/values.js';
import { addExitGuard, removeExitGuard } from './exit-guard.js';
import { whyStalled } from './lock-holder.js';
import { packChanges } from './packed-changes.js';
import type { Change } from './change.js';
import type { CommitResult } from './transaction-store.js';
import type { WriterRequest, WriterSettings } from './writer-thread.js';

const STALL_MILLIS = 3_000;

export class Writer {
  /** What the batch under way is waiting for, once that has taken seconds. */
  stall: string | undefined;
  readonly #onStall: ((why: string) => void) | undefined;
  readonly #settings: WriterSettings;
  #thread: Worker | undefined;
  /** Ends the batch under way with a result for each change, or with one for all. */
  #settle: ((results: readonly CommitResult[] | CommitResult) => void) | undefined;

  constructor(settings: WriterSettings, onStall?: (why: string) => void) {
    this.#onStall = onStall;
    this.#settings = settings;
    this.#thread = this.#start();
  }

  /** One batch at a time. Resolves with a result for each change, and never rejects. */
  async commit(batch: readonly Change[], wallMicros: Micros): Promise<readonly CommitResult[]> {
    const stalled = setTimeout(() => {
      this.stall = whyStalled(this.#settings.directory);
      this.#onStall?.(this.stall);
    }, STALL_MILLIS);
    const results = await new Promise<readonly CommitResult[] | CommitResult>((resolve) => {
      const changes = packChanges(batch);
      this.#settle = resolve;
      this.#thread ??= this.#start();
      this.#thread.ref();
      this.#thread.postMessage({ changes, wallMicros } satisfies WriterRequest, [changes.bytes.buffer]);
    }).catch((error: unknown) => this.#failure(messageOf(error), false));
    clearTimeout(stalled);
    this.stall = undefined;
    this.#settle = undefined;
    this.#thread?.unref();
    return 'length' in results ? results : batch.map(() => results);
  }

  /** Call it when no batch is under way. */
  async close(): Promise<void> {
    const thread = this.#thread;
    if (thread === undefined) return;
    thread.ref();
    await new Promise((resolve) => {
      thread.once('exit', resolve).postMessage('close' satisfies WriterRequest);
    });
  }

  #start(): Worker {
    const guard = addExitGuard();
    // Flags of the process, such as `--input-type` or a loader, are not meant for this thread.
    const thread = new Worker(new URL('./writer-thread.js', import.meta.url), { workerData: { ...this.#settings, guard }, execArgv: [] });
    let reason = 'it has ended';
    let wasOpen = false;
    thread.on('message', (message: readonly CommitResult[] | 'open') => {
      if (message === 'open') wasOpen = true;
      else this.#settle?.(message);
    });
    thread.on('error', (error) => {
      reason = messageOf(error);
    });
    thread.on('exit', () => {
      removeExitGuard(guard);
      // The next batch starts another thread.
      this.#thread = undefined;
      this.#settle?.(this.#failure(reason, wasOpen));
    });
    // An open store without commits does not keep the process alive.
    thread.unref();
    return thread;
  }

  #failure(why: string, wasOpen: boolean): CommitResult {
    const thread = `the thread that writes to ${this.#settings.directory}`;
    return wasOpen
      ? { code: code.commitUnknownResult, reason: `${thread} failed, and the commit may have been applied: ${why}` }
      : { code: code.ioError, reason: `nothing was written, because ${thread} cannot start: ${why}` };
  }
}
