/** What `setTimeout`, `setInterval` and `setImmediate` return to a simulated process. Fields with an underscore are Node's, and packages use them. */
import type { Ambient, Callable, ProcessTimer } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import type { Random } from '../../core/ports.js';
import { TIMER_MILLIS_MAX } from '../../core/time.js';
import { currentRun, running } from './gate.js';

/** For one incarnation of a process. */
interface Timers {
  lastNumber: number;
  /** Active timers whose number was used. */
  readonly byNumber: Map<number, Timeout>;
  readonly warned: Set<string>;
  /** See `watchTimers`. */
  pending?: Set<Timeout>;
}

const byIncarnation = new Attached<Random, Timers>();

function timersOf(ambient: Ambient): Timers {
  const timers = byIncarnation.get(ambient.random) ?? { lastNumber: 0, byNumber: new Map(), warned: new Set() };
  byIncarnation.set(ambient.random, timers);
  return timers;
}

/** The timers of a process that it sets from now on, for as long as they are pending. */
export function watchTimers(ambient: Ambient): ReadonlySet<Timeout> {
  return (timersOf(ambient).pending ??= new Set());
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

  constructor(ambient: Ambient, millis: number, repeats: boolean, fire: (timer: Timeout) => void) {
    super();
    this.#ambient = ambient;
    this._idleTimeout = millis;
    this._repeat = repeats ? millis : null;
    this.#fire = fire;
    this.#arm(millis * 1_000);
  }

  #arm(micros: number): void {
    if (this.#number !== undefined) timersOf(this.#ambient).byNumber.set(this.#number, this);
    byIncarnation.get(this.#ambient.random)?.pending?.add(this);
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
    byIncarnation.get(this.#ambient.random)?.pending?.delete(this);
    if (this.#number !== undefined) timersOf(this.#ambient).byNumber.delete(this.#number);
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
    if (taker !== undefined) [this.#ambient, this.#setIn, this.#number] = [taker, currentRun(), undefined];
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
