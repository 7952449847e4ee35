/**
 * The runs of all tests of a file share its modules, which Vitest cannot load again: packages stay in Node's cache, and the test file would
 * declare its tests twice. So what a run has opened is closed after it, and what cannot be closed is named when a run does not repeat.
 */
import { fileURLToPath } from 'node:url';
import { relative } from 'node:path';
import { authorOf, PLATFORM } from '../../../src/node/call-sites.js';
import type { LeftOpen } from '../../../src/node/net/left-open.js';
import { listenForRandomness } from '../../../src/sim/guard/chance.js';
import { framesBelow, running, unguarded } from '../../../src/sim/guard/gate.js';
import { type Timeout, watchTimers } from '../../../src/sim/guard/timer-handles.js';

/** An id or a key is shorter. */
const POOL_BYTES_MIN = 128;
const FRAMES_MAX = 12;
const NAMED_MAX = 4;

/** Of this thread, since an earlier test may have left it. */
const pools = new Set<string>();
const intervals = new Set<string>();
let randomUses = 0;

function noteRandomness(filledBytes: number): void {
  randomUses++;
  if (filledBytes < POOL_BYTES_MIN) return;
  const file = framesBelow(noteRandomness, FRAMES_MAX)
    .find((frame) => authorOf(frame) !== PLATFORM)
    ?.getFileName();
  if (typeof file !== 'string') return;
  const path = unguarded(() => relative('.', file.startsWith('file:') ? fileURLToPath(file) : file));
  pools.add(`a pool of random bytes in ${path.replace(/^.*node_modules[\\/]/, '')}`);
}

export class KeptState {
  readonly open: LeftOpen = new Set();
  #timers: ReadonlySet<Timeout> = new Set();
  #usesBefore = 0;
  #hasClosed = false;

  /** Call it as the test, at the start of a run. */
  beginRun(): void {
    const ambient = running();
    listenForRandomness(noteRandomness);
    this.#usesBefore = randomUses;
    if (ambient !== undefined) this.#timers = watchTimers(ambient);
  }

  get hasUsedRandomness(): boolean {
    return randomUses > this.#usesBefore;
  }

  /**
   * What to call in a simulation of its own after a run. Undefined if the run has left nothing.
   * @param firesTimers a module that waits for its timer would otherwise wait in all later runs.
   */
  closing(firesTimers: boolean): (() => void) | undefined {
    const timers = [...this.#timers];
    const open = [...this.open];
    this.#timers = new Set();
    this.open.clear();
    for (const { _repeat: ms } of timers) if (ms !== null) intervals.add(`an interval of ${ms} ms, which stopped with its run`);
    const due = firesTimers ? timers.filter(({ _repeat: ms }) => ms === null).sort((a, b) => a._idleTimeout - b._idleTimeout) : [];
    if (open.length + due.length === 0) return undefined;
    this.#hasClosed ||= open.length > 0;
    return () => {
      // Each in its own callback, since a listener may throw.
      for (const one of open) running()?.after(0, () => one.abandon());
      for (const timer of due) timer.fireAfter(1_000);
    };
  }

  /** What is known to outlive runs. */
  named(): readonly string[] {
    return [...pools, ...intervals, ...(this.#hasClosed ? ['sockets or servers, which were closed after their run'] : [])].slice(
      0,
      NAMED_MAX,
    );
  }
}
