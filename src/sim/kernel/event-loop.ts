/**
 * The event loop of a process, as in libuv: timers, then I/O, then immediates, then close callbacks. The strategy chooses among the ready
 * events, and the loop replaces a choice that Node could not make now. It also keeps the time that a process spends computing: one thread
 * cannot run other processes meanwhile, so the process runs ahead, and whatever it starts is delayed by its lead.
 */
import type { Micros, Random } from '../../core/ports.js';
import type { Loop, Phase, Process, QueuedEvent } from './process.js';
import { TimerOrder } from '../hosts/timer-order.js';

/** What a loop needs of the kernel. */
export interface LoopKernel {
  now(): Micros;
  at(at: Micros, owner: Process, what: string, callback: () => void): void;
  makeReady(events: readonly QueuedEvent[]): void;
  isIdle(process: Process): boolean;
}

/** Something that a program may repeat until time has passed. Ordinary use is free, and a long wait must not take millions of events. */
interface Spin {
  readonly free: number;
  /** After the free ones each costs 1 µs, and the cost doubles after every so many. */
  readonly doublesEvery: number;
}

const CLOCK_READS: Spin = { free: 10_000, doublesEvery: 500_000 };
const TURNS: Spin = { free: 1_000, doublesEvery: 20_000 };
/** The highest cost is 512 µs, less than the shortest timer. */
const DOUBLINGS_MAX = 9;

const costOf = (count: number, { free, doublesEvery }: Spin): Micros =>
  count <= free ? 0 : 2 ** Math.min(Math.floor(count / doublesEvery), DOUBLINGS_MAX);

/** The time that the nth turn takes in a loop that only yields. */
export const turnCost = (count: number): Micros => costOf(count, TURNS);

/** Names the event that ends a computation. */
export const COMPUTED = 'computed';
const LATE_TIMER = 'late timer';
const SHORTEST_TIMER_MICROS: Micros = 1_000;
/** The default of UV_THREADPOOL_SIZE. */
const POOL_THREADS = 4;
/** Waking another thread or process. Now and then the system has other work first. */
const HANDOVER_MICROS = [10, 200] as const;
/** On an idle real machine, a whole `stat` or `readFile` takes from about 10 µs. */
const FAST_HANDOVER_MICROS = [3, 12] as const;
const SLOW_HANDOVER_MICROS_MAX: Micros = 2_000;
const SLOW_HANDOVER_ONE_IN = 8;
/** The time of work in the pool, in percent of its estimate. */
const WORK_PERCENT = [50, 200] as const;

export class EventLoop implements Loop {
  busyUntil: Micros = 0;
  readonly timers = new TimerOrder();
  readonly #kernel: LoopKernel;
  readonly #process: Process;
  readonly #random: Random;
  readonly #isFast: boolean;
  /** The events that came while the process computed. Undefined while it does not. */
  #waiting: QueuedEvent[] | undefined;
  /** Of the last callback. */
  #phase: Phase = 'poll';
  #phaseAt: Micros = 0;
  /** Timers have become due during a computation. They run before the I/O that has arrived meanwhile. */
  #isLate = false;
  /** Immediates belong to the turn with this number if they are set now. */
  #turn = 0;
  /** Turns in a row for which an immediate was waiting. */
  #busyTurns = 0;
  /** When the immediates of the next turn run. Undefined while none is set. */
  #checkAt: Micros | undefined;
  /** When a timer of 1 ms is due that was set since the last I/O or timers. */
  #shortTimerAt: Micros = 0;
  #clockReads = 0;
  readonly #poolFreeAt: Micros[] = Array.from({ length: POOL_THREADS }, () => 0);

  constructor(kernel: LoopKernel, process: Process, random: Random, isFast: boolean) {
    this.#isFast = isFast;
    this.#kernel = kernel;
    this.#process = process;
    this.#random = random;
  }

  get isBusy(): boolean {
    return this.#waiting !== undefined;
  }

  /** The true time for the process. */
  now(): Micros {
    return Math.max(this.#kernel.now(), this.busyUntil);
  }

  compute(micros: Micros): void {
    if (micros <= 0) return;
    this.busyUntil = this.now() + micros;
    if (this.#waiting !== undefined) return;
    const waiting: QueuedEvent[] = [];
    this.#waiting = waiting;
    const wake = (): void => {
      if (this.busyUntil > this.#kernel.now()) return this.#kernel.at(this.busyUntil, this.#process, COMPUTED, wake);
      this.#waiting = undefined;
      this.#phaseAt = this.#kernel.now();
      this.#isLate = true;
      this.#kernel.makeReady(waiting);
    };
    this.#kernel.at(this.busyUntil, this.#process, COMPUTED, wake);
  }

  dropEvents(): void {
    this.#waiting?.splice(0);
    this.timers.dropEvents();
  }

  readsClock(microsMin: Micros): void {
    this.compute(Math.max(microsMin, costOf(++this.#clockReads, CLOCK_READS)));
  }

  /** How long an immediate waits that is set now. */
  immediateMicros(): Micros {
    const now = this.now();
    if (this.#checkAt === undefined || this.#checkAt < now) {
      this.#busyTurns = this.#phase === 'check' ? this.#busyTurns + 1 : 0;
      this.#checkAt = now + turnCost(this.#busyTurns);
    }
    return this.#checkAt - now;
  }

  /** Close callbacks follow the immediates of their turn. */
  closeMicros(): Micros {
    return this.#phase === 'check' ? 0 : Math.max(0, (this.#checkAt ?? 0) - this.now());
  }

  /** Puts a new event into a phase. */
  add(event: QueuedEvent, phase: Phase, micros: Micros): void {
    event.phase = phase;
    event.turn = this.#turn;
    const isBeforeTimers = this.#phase === 'check' || this.#phase === 'close';
    if (phase === 'timers' && micros === SHORTEST_TIMER_MICROS && isBeforeTimers) this.#shortTimerAt = event.at;
  }

  handoverMicros(): Micros {
    if (this.#isFast) return this.#random.between(...FAST_HANDOVER_MICROS);
    const [least, most] = HANDOVER_MICROS;
    return this.#random.between(least, this.#random.chance(1, SLOW_HANDOVER_ONE_IN) ? SLOW_HANDOVER_MICROS_MAX : most);
  }

  /** How long work takes that is given to the thread pool now, with its wait for a free thread. */
  poolMicros(estimate: Micros): Micros {
    const now = this.now();
    const freeAt = Math.min(...this.#poolFreeAt);
    const doneAt = Math.max(now, freeAt) + Math.ceil((estimate * this.#random.between(...WORK_PERCENT)) / 100);
    this.#poolFreeAt[this.#poolFreeAt.indexOf(freeAt)] = doneAt;
    return doneAt - now + this.handoverMicros();
  }

  next(ready: readonly QueuedEvent[], chosen: number): number {
    if (this.isBusy) return chosen;
    const wanted = (ready[chosen] as QueuedEvent).phase; // the kernel bounds it
    const current = this.#phaseAt === this.#kernel.now() ? this.#phase : 'poll';
    if (current === 'poll' && wanted === 'poll' && !this.#isLate) return chosen;
    const first = (phase: Phase): number => ready.findIndex((event) => event.owner === this.#process && event.phase === phase);
    const [timer, immediate, close] = [first('timers'), first('check'), first('close')];
    const firstOf = (...indexes: readonly number[]): number => indexes.find((index) => index >= 0) ?? chosen;
    const afterPoll = firstOf(immediate, close, wanted === 'timers' || this.#isLate ? timer : -1);
    const polled = wanted === 'poll' ? chosen : afterPoll;
    switch (current) {
      case 'timers':
        return firstOf(timer, polled);
      case 'poll':
        return this.#isLate ? afterPoll : polled;
      case 'check':
      case 'close': {
        const isOfThisTurn = (index: number): boolean => (ready[index]?.turn ?? this.#turn) < this.#turn;
        if (current === 'check' && isOfThisTurn(immediate)) return immediate;
        if (current === 'check' && close >= 0) return close;
        if (isOfThisTurn(close)) return close;
        return firstOf(wanted === 'timers' || this.#isLate ? timer : -1, polled);
      }
    }
  }

  withholds(phase: Phase): boolean {
    return this.isBusy || (phase === 'timers' && this.timers.isHolding);
  }

  admits(event: QueuedEvent): boolean {
    if (event.what === COMPUTED || event.what === LATE_TIMER) return true;
    const beginsCheck = event.phase === 'check' && event.turn === this.#turn;
    if (beginsCheck && !this.isBusy && (this.#phase === 'check' || this.#phase === 'close')) {
      // Only immediates that do not keep the process running are left.
      if (this.#process.idle !== undefined && this.#kernel.isIdle(this.#process)) return this.#drop(event);
      this.#mayMissTimer();
    }
    if (this.#waiting !== undefined) {
      this.#waiting.push(event);
      return false;
    }
    if (event.phase === 'timers' && this.#holdsTimer(event)) return false;
    if (beginsCheck) this.#checkAt = undefined;
    if (beginsCheck || (event.phase === 'close' && this.#phase !== 'close' && this.#checkAt === undefined)) this.#turn++;
    // The main script is followed by timers, as close callbacks are.
    this.#enter(event.what === 'boot' ? 'close' : event.phase);
    return true;
  }

  #holdsTimer(event: QueuedEvent): boolean {
    return this.timers.holds(event, this.#kernel.now(), (at, release) =>
      this.#kernel.at(at, this.#process, LATE_TIMER, () => this.#kernel.makeReady(release())),
    );
  }

  polls(): void {
    this.#enter('poll');
  }

  #enter(phase: Phase): void {
    if (phase === 'poll') this.#isLate = false;
    if (phase === 'poll' || phase === 'timers') this.#shortTimerAt = 0;
    this.#phase = phase;
    this.#phaseAt = this.#kernel.now();
    this.#clockReads = 0;
  }

  /** Whether `setTimeout(f, 0)` comes before `setImmediate(g)` depends on the time that passes until the loop looks at its timers. */
  #mayMissTimer(): void {
    const missing = this.#shortTimerAt - this.#kernel.now();
    this.#shortTimerAt = 0;
    if (missing > 0 && this.#random.chance(1, 2)) this.compute(missing);
  }

  /** An event of the process follows, after which the kernel sees that it is idle. */
  #drop(event: QueuedEvent): false {
    event.callback = undefined;
    this.#kernel.at(this.#kernel.now(), this.#process, COMPUTED, () => undefined);
    return false;
  }
}
