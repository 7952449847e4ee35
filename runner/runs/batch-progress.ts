/** Memory that a pool shares with the worker of one batch. It shows the current run of the batch and the progress of that run. */
import { type Position, Progress } from './progress.js';

const AT = 0;
const EXITED = 1;
const FIELDS = 2;

export interface BatchProgressBuffers {
  readonly numbers: SharedArrayBuffer;
  readonly progress: SharedArrayBuffer;
}

/** Both threads have one with the same buffers. */
export class BatchProgress {
  readonly progress: Progress;
  readonly buffers: BatchProgressBuffers;
  readonly #numbers: Int32Array;

  constructor(buffers?: BatchProgressBuffers) {
    const numbers = buffers?.numbers ?? new SharedArrayBuffer(FIELDS * Int32Array.BYTES_PER_ELEMENT);
    this.progress = buffers === undefined ? new Progress() : new Progress(buffers.progress);
    this.buffers = { numbers, progress: this.progress.buffer };
    this.#numbers = new Int32Array(numbers);
  }

  /** Called by the worker before each run of the batch; `nth` counts from 0. */
  begin(nth: number): void {
    this.progress.write(0, 0, '');
    Atomics.store(this.#numbers, AT, nth + 1);
  }

  /** Called by a worker whose program ended the thread, because the pool does not notice that. */
  exit(): void {
    Atomics.store(this.#numbers, EXITED, 1);
  }

  /** `nth` is -1 while the worker is still being loaded. */
  read(): Position & { readonly advances: number; readonly nth: number; readonly exited: boolean } {
    const { advances } = this.progress;
    return {
      ...this.progress.read(),
      advances,
      nth: Atomics.load(this.#numbers, AT) - 1,
      exited: Atomics.load(this.#numbers, EXITED) === 1,
    };
  }
}
