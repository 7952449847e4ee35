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
import { pendingTimers, type Timeout } from '../../../src/sim/guard/timer-handles.js';
import { type Leftovers, leftoversBySim } from '../../../src/simulation-api/leftovers.js';
import type { Sim } from '../../../src/simulation-api/sim.js';

/** An id or a key is shorter. */
const POOL_BYTES_MIN = 128;
const FRAMES_MAX = 12;
const NAMED_MAX = 4;
/** The rest of a test that has failed may wait again and again. */
const ROUNDS_MAX = 3;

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

/** `cut`: the run has failed, and what the test has begun runs to its end. `hung`: its timers may never return. */
export type Ending = 'passed' | 'cut' | 'hung';

export class KeptState {
  readonly open: LeftOpen = new Set();
  #timers: ReadonlySet<Timeout> = new Set();
  #leftovers: Leftovers | undefined;
  #usesBefore = 0;
  #hasClosed = false;

  /** Call it as the test, at the start of a run. */
  beginRun(sim: Sim): void {
    listenForRandomness(noteRandomness);
    this.#usesBefore = randomUses;
    this.#leftovers = leftoversBySim.get(sim);
    this.#watchTimers();
  }

  #watchTimers(): void {
    const ambient = running();
    if (ambient !== undefined) this.#timers = pendingTimers(ambient);
  }

  get hasUsedRandomness(): boolean {
    return randomUses > this.#usesBefore;
  }

  /**
   * What to call after a run, each in a simulation of its own. A module that waits for its timer would otherwise wait in all later runs.
   */
  *closings(ending: Ending): Iterable<() => void> {
    const leftovers = ending === 'cut' ? this.#leftovers : undefined;
    this.#leftovers = undefined;
    try {
      yield* this.#closing(() => ending !== 'hung', leftovers);
      for (let round = 1; round < ROUNDS_MAX && ending === 'cut'; round++) yield* this.#closing(() => true);
      leftovers?.stop();
      // A loop of the test must not go on, or it would make the module set its timer again.
      if (ending === 'cut') yield* this.#closing(({ isSleep }) => !isSleep);
    } finally {
      leftovers?.stop();
      this.#timers = new Set();
    }
  }

  /** Yields nothing if nothing is left. */
  *#closing(fires: (timeout: Timeout) => boolean, leftovers?: Leftovers): Iterable<() => void> {
    const timers = [...this.#timers];
    const open = [...this.open];
    this.open.clear();
    for (const { _repeat: ms } of timers) if (ms !== null) intervals.add(`an interval of ${ms} ms, which stopped with its run`);
    const due = timers.filter((timer) => timer._repeat === null && fires(timer)).sort((a, b) => a._idleTimeout - b._idleTimeout);
    if (open.length + due.length === 0 && leftovers?.isEmpty !== false) return;
    this.#hasClosed ||= open.length > 0;
    yield () => {
      this.#watchTimers();
      // Each in its own callback, since a listener may throw.
      for (const one of open) running()?.after(0, () => one.abandon());
      for (const timer of due) timer.fireAfter(1_000);
      leftovers?.finish();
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
