/**
 * Waits for the gaps of a plan, in the event loop of the process that makes the calls. Longer waits end as I/O does, and are no timers of that
 * process.
 */
import type { Ambient } from '../../core/ambient.js';
import type { AimedAt } from '../../core/call-events.js';
import { type CallDelay, type CallGap, type FixedDelay, isLong, isNested, type TimerAim } from '../../core/call-plan.js';
import type { Stage } from '../../core/scenario.js';
import { type Deadline, deadlinesOfRun, pendingTimers, type Timeout } from '../../sim/guard/timer-handles.js';
import { micros } from '../sim.js';

/** A step that waits for a callback or a timer goes ahead without one after this time. */
const PATIENCE_MS = 500;
/** A long wait consists of growing parts, between which it looks how busy the run is. */
const FIRST_PART_MS = 6_000;
const PART_FACTOR = 3;
/** A timeout may set the next one for ever. */
const TIMEOUT_ROUNDS_MAX = 8;
const SIDE_MS: Readonly<Record<TimerAim['side'], number>> = { before: -1, at: 0, after: 1 };

export interface Delayed {
  readonly delay: FixedDelay;
  readonly aim?: AimedAt;
}

/** How a gap has ended: after a delay, or inside a callback with this name. */
export type Waited = Delayed | { readonly inside: string };

/** A long wait ends at the first of these. */
export interface Bound {
  readonly atMs: number;
  /** As `Stage.callbacks` counts them. */
  readonly atEvents: number;
}

/** Which timers to wait for. */
export interface TimerWait {
  /** Each round lasts until all of them that it began with have fired. */
  readonly roundsMax: number;
  readonly counts: (timer: Timeout, round: number) => boolean;
  readonly isOver?: () => boolean;
}

export const NO_WAIT: Bound = { atMs: 0, atEvents: 0 };

function afterMicrotasks(count: number, work: () => void): void {
  void Promise.resolve().then(count === 1 ? work : () => afterMicrotasks(count - 1, work));
}

export const isTimeout = (timer: Timeout): boolean => timer._repeat === null;

export class Timing {
  /** Of all long gaps and callbacks together. Outside of `calls.run` it is over, since the test's own calls must not time out. */
  bound = NO_WAIT;
  longWaitsBegun = 0;
  readonly #process: Ambient;
  readonly #stage: Stage;
  /** Each takes one call of a callback, the oldest first. */
  readonly #nested = new Set<(callback: string, isReentrant: boolean) => void>();
  readonly #longWaits = new Set<Promise<void>>();

  constructor(process: Ambient, stage: Stage) {
    this.#process = process;
    this.#stage = stage;
  }

  get nowMs(): number {
    return this.#process.monotonicMicros() / 1_000;
  }

  /** Whether a gap or a callback is in a long wait. */
  get isWaitingLong(): boolean {
    return this.#longWaits.size > 0;
  }

  after(gap: CallGap, work: (waited: Waited) => void): void {
    if (isNested(gap)) this.#atCallback(gap === 'callback', work);
    else this.delay(gap, work);
  }

  delay(delay: CallDelay, work: (waited: Delayed) => void): void {
    if (!isLong(delay)) return this.#fixed(delay as FixedDelay, () => work({ delay: delay as FixedDelay })); // all others are long
    const begunMs = this.nowMs;
    const waiting = this.#long(delay).then((aim) => {
      this.#longWaits.delete(waiting);
      work({ delay: Math.round(this.nowMs - begunMs) || 'turn', ...(aim && { aim }) });
    });
    this.#longWaits.add(waiting);
    this.longWaitsBegun++;
  }

  /** This time counts towards no timeout of the test. */
  sleep(ms: number): Promise<void> {
    this.#stage.excuse(micros(ms));
    return new Promise((resolve) => this.#fixed(ms, resolve));
  }

  async longWaitsEnded(): Promise<void> {
    while (this.isWaitingLong) await Promise.all(this.#longWaits);
  }

  /** From now on. An hour costs nothing, unless an interval ticks in it. */
  boundAfter(ms: number, events: number): Bound {
    return { atMs: this.nowMs + ms, atEvents: this.#stage.callbacks() + events };
  }

  /** Those of the caller that are due within the bound, including now. */
  timers(bound: Bound): readonly Timeout[] {
    return this.#inReach([...pendingTimers(this.#process)], bound);
  }

  /** Waits until the caller has no timer that counts. Resolves to the last one. */
  async outlast({ roundsMax, counts, isOver }: TimerWait, bound: Bound): Promise<AimedAt | undefined> {
    let aim: AimedAt | undefined;
    for (let round = 0; round < roundsMax; round++) {
      const last = this.timers(bound).findLast((timer) => counts(timer, round));
      if (last === undefined) break;
      aim = { side: 'after', timerMs: last._idleTimeout };
      if (!(await this.#pass(Math.max(0, last.microsLeft) / 1_000 + SIDE_MS.after, bound, isOver))) return undefined;
    }
    return aim;
  }

  /** The code under test has called this callback. */
  enter(callback: string, isReentrant: boolean): void {
    const [first] = this.#nested;
    first?.(callback, isReentrant);
  }

  #fixed(delay: FixedDelay, work: () => void): void {
    if (delay === 'now') work();
    else if (delay === 'microtask') afterMicrotasks(1, work);
    else if (delay === '3 microtasks') afterMicrotasks(3, work);
    else if (delay === 'turn') this.#process.after(0, work, 'check');
    else this.#process.after(micros(delay), work, 'io');
  }

  async #long(delay: CallDelay): Promise<AimedAt | undefined> {
    const { bound } = this;
    if (typeof delay === 'number' && (await this.#pass(delay, bound))) return undefined;
    // The timer of a call is often set a little later, or when its callback has ended.
    await new Promise<void>((resolve) => this.#fixed('turn', resolve));
    if (delay === 'timeouts') return this.outlast({ roundsMax: TIMEOUT_ROUNDS_MAX, counts: isTimeout }, bound);
    if (typeof delay !== 'object') return undefined;
    const timers = (): readonly Deadline[] => this.#inReach(deadlinesOfRun(), bound).filter(({ microsLeft }) => microsLeft > 0);
    if (timers().length === 0) await this.#pass(PATIENCE_MS, bound);
    const moments = [...new Map(timers().map((timer) => [timer.microsLeft, timer.millis]))];
    const [microsLeft, timerMs] = moments[delay.timer % moments.length] ?? [];
    if (microsLeft === undefined || timerMs === undefined) return undefined;
    return (await this.#pass(microsLeft / 1_000 + SIDE_MS[delay.side], bound)) ? { side: delay.side, timerMs } : undefined;
  }

  /** The nearest first. */
  #inReach<Timer extends Timeout | Deadline>(timers: readonly Timer[], { atMs }: Bound): readonly Timer[] {
    const reachMicros = (atMs - this.nowMs) * 1_000;
    return timers.filter(({ microsLeft }) => microsLeft < reachMicros).sort((a, b) => a.microsLeft - b.microsLeft);
  }

  /** Resolves to whether all the time has passed. A wait that would end after the bound does not begin. */
  async #pass(ms: number, { atMs, atEvents }: Bound, isOver?: () => boolean): Promise<boolean> {
    if (this.nowMs + ms > atMs) return false;
    for (let leftMs = ms, partMs = FIRST_PART_MS; leftMs > 0; leftMs -= partMs, partMs *= PART_FACTOR) {
      if (this.#stage.callbacks() >= atEvents || isOver?.() === true) return false;
      await this.sleep(Math.min(leftMs, partMs));
    }
    return true;
  }

  #atCallback(entersAny: boolean, work: (waited: Waited) => void): void {
    const begunMs = this.nowMs;
    const run = (inside: string, isReentrant: boolean): void => {
      timer.cancel();
      this.#nested.delete(run);
      if (entersAny || isReentrant) work({ inside });
      else afterMicrotasks(1, () => work({ delay: Math.round(this.nowMs - begunMs) || 'microtask' }));
    };
    const giveUp = (): void => {
      this.#nested.delete(run);
      work({ delay: PATIENCE_MS });
    };
    const timer = this.#process.after(micros(PATIENCE_MS), giveUp, 'io');
    this.#nested.add(run);
  }
}
