/** What `setTimeout`, `setInterval` and `setImmediate` return to a simulated process. Fields with an underscore are Node's, and packages use them. */
import type { Ambient, Callable, ProcessTimer } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import type { Random } from '../../core/ports.js';
import { TIMER_MILLIS_MAX } from '../../core/time.js';
import { callStack } from './call-stack.js';
import { currentRun, running } from './gate.js';

/** For one incarnation of a process. */
interface Timers {
  lastNumber: number;
  /** Active timers whose number was used. */
  readonly byNumber: Map<number, Timeout>;
  readonly warned: Set<string>;
  readonly pending: Set<Timeout>;
  readonly deadlines: Set<Deadline>;
}

/** When a timeout is due. It outlives its process, so it refers to nothing of the program. */
export class Deadline {
  dueMicros = 0;
  /** The delay that the program asked for. */
  millis = 0;
  readonly #monotonicMicros: () => number;

  constructor({ monotonicMicros }: Ambient) {
    this.#monotonicMicros = monotonicMicros;
  }

  /** Negative if it is late. */
  get microsLeft(): number {
    return this.dueMicros - this.#monotonicMicros();
  }
}

const byIncarnation = new Attached<Random, Timers>();
const byRun = new Attached<object, Set<Deadline>[]>();

function timersOf(ambient: Ambient): Timers {
  const known = byIncarnation.get(ambient.random);
  if (known !== undefined) return known;
  const timers: Timers = { lastNumber: 0, byNumber: new Map(), warned: new Set(), pending: new Set(), deadlines: new Set() };
  byIncarnation.set(ambient.random, timers);
  const run = currentRun();
  if (run === undefined) return timers;
  const all = byRun.get(run) ?? [];
  all.push(timers.deadlines);
  byRun.set(run, all);
  return timers;
}

/** The timeouts and intervals of a process. The set stays current. */
export const pendingTimers = (ambient: Ambient): ReadonlySet<Timeout> => timersOf(ambient).pending;

/** The deadlines of all processes of the current run, including processes that have ended. */
export function deadlinesOfRun(): readonly Deadline[] {
  const run = currentRun();
  return ((run && byRun.get(run)) ?? []).flatMap((deadlines) => [...deadlines]);
}

export const timerWithNumber = (ambient: Ambient, number: number): Timeout | undefined => timersOf(ambient).byNumber.get(number);

/** A delay as Node interprets it: whole milliseconds from 1. Any other value counts as 1, and may cause a warning. */
export function delayMillis(ambient: Ambient, given: unknown): number {
  const millis = given === undefined ? 1 : Number(given);
  if (millis >= 1 && millis <= TIMER_MILLIS_MAX) return Math.trunc(millis);
  const warn = (why: string, type: string): void => ambient.settings?.warn?.(`${millis} ${why}.\nTimeout duration was set to 1.`, type);
  if (millis > TIMER_MILLIS_MAX) warn('does not fit into a 32-bit signed integer', 'TimeoutOverflowWarning');
  else if (!(millis >= 0)) {
    const [why, type] = millis < 0 ? ['is a negative number', 'TimeoutNegativeWarning'] : ['is not a number', 'TimeoutNaNWarning'];
    const { warned } = timersOf(ambient);
    if (!warned.has(type)) warn(why, type);
    warned.add(type);
  }
  return 1;
}

abstract class Handle {
  protected pending: ProcessTimer | undefined;
  #isHeld = true;

  abstract close(): this;

  protected begin(timer: ProcessTimer): void {
    this.pending = timer;
    if (!this.#isHeld) timer.keepsRunning?.(false);
  }

  ref(): this {
    return Handle.#hold(this, true);
  }

  unref(): this {
    return Handle.#hold(this, false);
  }

  /** Node accepts any receiver. */
  static #hold<T extends Handle>(handle: T, isHeld: boolean): T {
    if (!(#isHeld in handle)) return handle;
    handle.#isHeld = isHeld;
    handle.pending?.keepsRunning?.(isHeld);
    return handle;
  }

  hasRef(): boolean {
    return this.#isHeld;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

export class Timeout extends Handle {
  _idleTimeout: number;
  _repeat: number | null;
  #ambient: Ambient;
  #setIn = currentRun();
  readonly #fire: (timer: Timeout) => void;
  #number: number | undefined;
  #isCleared = false;
  #deadline: Deadline;
  readonly #origin: Error | undefined;
  readonly #callback: Callable | undefined;

  /** @param callback the program's own function, if it has given one. */
  constructor(ambient: Ambient, millis: number, repeats: boolean, fire: (timer: Timeout) => void, callback?: Callable) {
    super();
    this.#origin = repeats ? callStack() : undefined;
    this.#callback = callback;
    this.#ambient = ambient;
    this.#deadline = new Deadline(ambient);
    this._idleTimeout = millis;
    this._repeat = repeats ? millis : null;
    this.#fire = fire;
    this.#arm(millis * 1_000);
  }

  #arm(micros: number): void {
    const { byNumber, pending, deadlines } = timersOf(this.#ambient);
    if (this.#number !== undefined) byNumber.set(this.#number, this);
    pending.add(this);
    deadlines.add(this.#deadline);
    this.#deadline.dueMicros = this.#ambient.monotonicMicros() + micros;
    this.#deadline.millis = this._idleTimeout;
    this.begin(this.#ambient.after(micros, () => this.#run(), 'timers'));
  }

  #run(): void {
    const [fired, startMicros] = [this.pending, this.#ambient.monotonicMicros()];
    try {
      this.#fire(this);
    } finally {
      // Otherwise the callback has cleared or refreshed it.
      if (this.pending === fired) {
        this.#forget();
        // An interval counts from the start of its callback.
        const spentMicros = this.#ambient.monotonicMicros() - startMicros;
        if (this._repeat !== null && this._idleTimeout !== -1) this.#arm(Math.max(0, this._repeat * 1_000 - spentMicros));
      }
    }
  }

  #forget(): void {
    this.pending?.cancel();
    this.pending = undefined;
    const { byNumber, pending, deadlines } = timersOf(this.#ambient);
    pending.delete(this);
    deadlines.delete(this.#deadline);
    if (this.#number !== undefined) byNumber.delete(this.#number);
  }

  /** Negative if it is late, or if its process has ended. */
  get microsLeft(): number {
    return this.#deadline.microsLeft;
  }

  /** For an interval: its stack shows where it was set. */
  get origin(): Error | undefined {
    return this.#origin;
  }

  /** Whether it only settles a promise, as `await sleep(100)` does. The functions that do so are native and have no name. */
  get isSleep(): boolean {
    const callback = this.#callback;
    return callback === undefined || (callback.name === '' && String(callback).includes('[native code]'));
  }

  close(): this {
    this.#isCleared = true;
    this._idleTimeout = -1;
    this.#forget();
    return this;
  }

  /** Starts the wait again, even after the timer fired. As in Node, does nothing after it was cleared. */
  refresh(): this {
    if (this.#isCleared || this._idleTimeout < 0) return this;
    this.rearm(this._idleTimeout * 1_000);
    return this;
  }

  /** A module may have kept it from an earlier run, whose time stands still. The running process then takes it over. */
  rearm(micros: number): void {
    this.pending?.cancel();
    const taker = this.#setIn === currentRun() ? undefined : running();
    if (taker !== undefined) {
      this.#ambient = taker;
      this.#deadline = new Deadline(taker);
      this.#setIn = currentRun();
      this.#number = undefined;
    }
    this.#arm(micros);
  }

  /** As `rearm`, and this one firing counts as referenced. */
  fireAfter(micros: number): void {
    this.rearm(micros);
    this.pending?.keepsRunning?.(true);
  }

  get _destroyed(): boolean {
    return this.pending === undefined;
  }

  /** Modules that took the real `clearTimeout` before it was replaced clear a timer by setting this to null. */
  get _onTimeout(): Callable | null {
    return this.#isCleared ? null : (): void => this.#fire(this);
  }

  set _onTimeout(callback: null) {
    if (callback === null) this.close();
  }

  /** A number that `clearTimeout` accepts. Every run has the same sequence. */
  [Symbol.toPrimitive](): number {
    if (this.#number === undefined) {
      const timers = timersOf(this.#ambient);
      this.#number = ++timers.lastNumber;
      if (this.pending !== undefined) timers.byNumber.set(this.#number, this);
    }
    return this.#number;
  }
}

export class Immediate extends Handle {
  /** The real `clearImmediate` would otherwise count down Node's own immediates, which then stop running. */
  readonly _destroyed = true;

  constructor(ambient: Ambient, fire: (immediate: Immediate) => void) {
    super();
    const run = (): void => fire(this.close());
    this.begin(ambient.after(0, run, 'check'));
  }

  close(): this {
    this.pending?.cancel();
    this.pending = undefined;
    return this;
  }

  override hasRef(): boolean {
    return this.pending !== undefined && super.hasRef();
  }
}
