/** Decides which event runs first when several are ready at the same time. Every decision is a number that can be recorded and replayed. */
import type { Random } from '../../core/ports.js';
import type { Strategy } from '../../core/run.js';
import type { QueuedEvent } from './process.js';

/** Returns an index of `ready`, which holds at least two events in the order in which they became ready. */
export interface Chooser {
  choose(ready: readonly QueuedEvent[], eventsRun: number): number;
}

/** The chooser of a strategy. Only the chooser uses `random`. */
export function chooserOf(strategy: Strategy, random: Random): Chooser {
  switch (strategy.kind) {
    case 'fifo':
      return { choose: () => 0 };
    case 'random':
      return { choose: (ready) => random.int(ready.length) };
    case 'pct':
      return new Pct(strategy.depth, strategy.horizon, random);
    case 'pos':
      return new Pos(random);
    case 'replay':
      return new Replay(strategy.decisions);
  }
}

/**
 * Follows the strategy up to a moment, and from then on the same strategy with new chance. Recorded decisions say nothing of another
 * continuation, so the order is random after them.
 */
export function redrawnChooserOf(strategy: Strategy, random: Random, isLater: () => boolean): Chooser {
  const before = chooserOf(strategy, random);
  let after: Chooser | undefined;
  const later = (): Chooser => (after ??= chooserOf(strategy.kind === 'replay' ? { kind: 'random' } : strategy, random.fork('again')));
  return { choose: (ready, eventsRun) => (isLater() ? later() : before).choose(ready, eventsRun) };
}

interface Thread {
  priority: number;
}

/**
 * Probabilistic concurrency testing: each thread has a fixed random priority, and the highest runs. At `depth - 1` random moments the
 * thread that would run next gets the lowest priority. Finds a bug of depth d with a guaranteed probability.
 */
class Pct implements Chooser {
  /** The events of one process count as one thread. Events of the world count as one thread for each kind. */
  readonly #processes = new Map<string, Thread>();
  readonly #kinds = new Map<string, Thread>();
  readonly #changes: number[];
  readonly #random: Random;
  #lowest = -1;

  constructor(depth: number, horizon: number, random: Random) {
    this.#random = random;
    this.#changes = Array.from({ length: Math.max(0, depth - 1) }, () => random.int(Math.max(1, horizon))).sort((a, b) => a - b);
  }

  choose(ready: readonly QueuedEvent[], eventsRun: number): number {
    let best = this.#highest(ready);
    const change = this.#changes[0];
    if (change !== undefined && eventsRun >= change) {
      this.#changes.shift();
      this.#threadOf(ready[best] as QueuedEvent).priority = this.#lowest--; // best indexes ready
      best = this.#highest(ready);
    }
    return best;
  }

  #highest(ready: readonly QueuedEvent[]): number {
    let best = 0;
    let bestPriority = Number.NEGATIVE_INFINITY;
    for (let index = 0; index < ready.length; index++) {
      const { priority } = this.#threadOf(ready[index] as QueuedEvent); // index < length
      // Strictly greater, so that events of one thread keep their order.
      if (priority > bestPriority) {
        best = index;
        bestPriority = priority;
      }
    }
    return best;
  }

  #threadOf({ owner, what }: QueuedEvent): Thread {
    const threads = owner === undefined ? this.#kinds : this.#processes;
    const name = owner?.node ?? what;
    let thread = threads.get(name);
    if (thread === undefined) {
      // Each thread has its own stream, so an additional thread does not change the priorities of the others.
      thread = { priority: this.#random.fork(owner === undefined ? `world ${name}` : name).int(2 ** 32) };
      threads.set(name, thread);
    }
    return thread;
  }
}

/** Partial order sampling: each event has a random priority, and the highest runs. Events that race with it draw a new priority. */
class Pos implements Chooser {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  choose(ready: readonly QueuedEvent[]): number {
    let best = 0;
    let bestPriority = -1;
    for (let index = 0; index < ready.length; index++) {
      const event = ready[index] as QueuedEvent; // index < length
      if (event.priority < 0) event.priority = this.#random.int(2 ** 32);
      if (event.priority > bestPriority) {
        best = index;
        bestPriority = event.priority;
      }
    }
    const chosen = ready[best] as QueuedEvent; // best indexes ready
    // Two events race if they act on the same process.
    for (const event of ready) {
      if (event !== chosen && event.owner === chosen.owner) event.priority = -1;
    }
    return best;
  }
}

class Replay implements Chooser {
  readonly #decisions: readonly number[];
  #at = 0;

  constructor(decisions: readonly number[]) {
    this.#decisions = decisions;
  }

  choose(ready: readonly QueuedEvent[]): number {
    const decision = this.#decisions[this.#at++] ?? 0;
    // A shrunk case may have fewer ready events than the recorded one.
    return Math.min(decision, ready.length - 1);
  }
}
