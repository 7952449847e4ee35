/**
 * How a process waits although WebAssembly cannot be suspended. It is thrown out of its call, while its locks stay in shared memory. To continue,
 * memory is put back as it was when the call began, and the call runs again with the recorded results of its effects. Where it waited, it finds the
 * shared memory of the moment at which it was woken.
 */
import type { Image } from './image.js';
import type { Memory } from './memory.js';
import type { Range } from './system-calls.js';

/** Each wake replays all earlier ones, so the time grows with their square. */
export const WAKES_MAX = 500;
export const RECORDED_BYTES_MAX = 128 << 20;
/** About what an entry takes without its outputs. */
const ENTRY_BYTES = 64;

interface Entry {
  readonly name: string;
  readonly result: unknown;
  readonly outputs: readonly (readonly [at: number, bytes: Uint8Array])[];
}

/** The effects of one call: from the moment at which a backend gets work until it is idle again. */
export class CallLog {
  /** Shared memory when the call began. */
  readonly shared: Image;
  readonly #memory: Memory;
  readonly #entries: Entry[] = [];
  #next = 0;
  #bytes = 0;
  #wakes = 0;

  constructor(memory: Memory, shared: Image) {
    this.#memory = memory;
    this.shared = shared;
  }

  /** Does the work, or repeats its result and what it wrote to memory. */
  effect<T>(name: string, work: () => T, outputs?: (result: T) => readonly Range[]): T {
    const entry = this.#entries[this.#next];
    if (entry !== undefined) {
      if (entry.name !== name)
        throw new Error(`the replay of a waiting statement of PostgreSQL diverged: ${name} instead of ${entry.name}`);
      this.#next++;
      for (const [at, bytes] of entry.outputs) this.#memory.write(at, bytes);
      return entry.result as T;
    }
    const result = work();
    const ranges = outputs?.(result) ?? [];
    this.#bytes += ENTRY_BYTES;
    for (const [at, length] of ranges) {
      this.#memory.touch(at, length);
      this.#bytes += length;
    }
    // A call that never waits may be of any size.
    if (this.#bytes <= RECORDED_BYTES_MAX) {
      this.#next = this.#entries.push({ name, result, outputs: ranges.map(([at, length]) => [at, this.#memory.copyOf(at, length)]) });
    }
    return result;
  }

  /** Whether the call can wait once more. */
  get canWait(): boolean {
    return this.#wakes < WAKES_MAX && this.#bytes <= RECORDED_BYTES_MAX;
  }

  /** Gives the effect that threw a result, and begins the replay. */
  wake(name: string, result: unknown): void {
    this.#wakes++;
    this.#entries.push({ name, result, outputs: [] });
    this.#next = 0;
  }
}
