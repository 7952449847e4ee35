/**
 * Lets days pass in the setup or the verification of a Kelpie scenario. The calendar skips to just before the next reminder, the cluster runs
 * until that one has fired, and so on. So reminders fire in order and on time, and each costs a few simulated seconds.
 */
import type { Calendar } from '../../../src/core/calendar.js';
import type { Micros, Platform } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { Activity } from './activity.js';
import { ageResults, type Expiring } from './ageing.js';
import { NextReminder } from './next-reminder.js';

/** Setup and verification must end within this time, so no shorter sleep needs a skip. */
const LONG_MICROS: Micros = 120 * SECOND;
const LOOK_MICROS: Micros = 200_000;
/** A skip ends so long before the next reminder, which covers the error of the estimate. */
const MARGIN_MICROS: Micros = 300_000;
/** Of all long sleeps together, without what they skip. It ends a loop that sleeps forever, and is enough for a month of hourly reminders. */
const WAITED_MICROS_MAX: Micros = 1_800 * SECOND;
/** Longer than any `idleMicros` that a seed generates. */
const REST_MICROS_MAX: Micros = 30 * SECOND;
const CENTURY_MICROS: Micros = 100 * 365 * 86_400 * SECOND;

/** For a workload that runs on real nodes. */
const REAL_TIME: Calendar = {
  skippedMicros: 0,
  skip() {
    throw new UsageError('days can pass only in a simulation; leave the long sleep out of a workload for real nodes');
  },
  extendLimit: () => undefined,
  observe: () => undefined,
};

export interface DaysOptions {
  /**
   * Before so many skips, the cluster first runs for `idleMicros`, so that its actors are deactivated as they would be in a long wait. That costs
   * as much as ten other skips. 0 by default.
   */
  readonly rests?: number;
  /** With it, stored results expire in skipped time. */
  readonly expiring?: Expiring | undefined;
}

export class Days {
  readonly #platform: Platform;
  readonly #expiring: Expiring | undefined;
  readonly #clock: Platform['clock'];
  readonly #calendar: Calendar;
  readonly #activity = new Activity();
  readonly #next: NextReminder;
  readonly #restMicros: Micros;
  /** When each long sleep ends, as `#now` counts. */
  readonly #ends: Micros[] = [];
  #shortSleeps = 0;
  #restsLeft: number;
  /** Since when no actor has run. */
  #rest: { readonly invocations: number; readonly sinceMicros: Micros } | undefined;
  #waitedMicros: Micros = 0;
  /** Until when the limit of the phase was extended, on the monotonic clock. */
  #extendedUntil: Micros = 0;
  #isClosed = false;

  /** Create it before the first call of the phase. */
  constructor(
    platform: Platform,
    { calendar = REAL_TIME, knobs }: Pick<Stage, 'knobs'> & { readonly calendar?: Calendar },
    { rests = 0, expiring }: DaysOptions = {},
  ) {
    this.#platform = platform;
    this.#expiring = expiring;
    this.#clock = platform.clock;
    this.#calendar = calendar;
    this.#next = new NextReminder(platform, calendar);
    this.#restMicros = Math.min(REST_MICROS_MAX, (knobs['idleMicros'] ?? REST_MICROS_MAX) + SECOND);
    this.#restsLeft = rests;
    calendar.observe((event) => this.#activity.observe(event));
  }

  /**
   * From 120 s on, it skips the time in which nothing happens, and the wait does not count against the limit of the phase. Rejects with
   * UsageError when all such sleeps together have needed 30 simulated minutes, or have passed a century.
   */
  sleep(micros: Micros): Promise<void> {
    if (micros >= LONG_MICROS) return this.#sleepLong(this.#now + Math.ceil(micros));
    const slept = this.#clock.sleep(micros);
    const end = (): void => void this.#shortSleeps--;
    this.#shortSleeps++;
    slept.then(end, end);
    return slept;
  }

  /** Call it when the phase has done its work. A sleep that is left, such as a timeout that was not reached, then skips nothing and never ends. */
  close(): void {
    this.#isClosed = true;
  }

  get #now(): Micros {
    return this.#clock.monotonicMicros() + this.#calendar.skippedMicros;
  }

  async #sleepLong(end: Micros): Promise<void> {
    this.#ends.push(end);
    try {
      this.#extendedUntil = Math.max(this.#extendedUntil, this.#clock.monotonicMicros());
      while (this.#now < end) {
        await this.#clock.sleep(Math.min(LOOK_MICROS, end - this.#now));
        if (this.#isClosed) await new Promise<never>(() => undefined);
        this.#extendLimit();
        if (this.#hasRested() && this.#isIdle(end)) await this.#skipTowards(end);
      }
    } finally {
      this.#ends.splice(this.#ends.indexOf(end), 1);
    }
  }

  #hasRested(): boolean {
    const now = this.#clock.monotonicMicros();
    const { invocations } = this.#activity;
    if (invocations !== this.#rest?.invocations) this.#rest = { invocations, sinceMicros: now };
    return this.#restsLeft === 0 || now - this.#rest.sinceMicros >= this.#restMicros;
  }

  /** Of several sleeps, only the one that ends first may skip. */
  #isIdle(end: Micros): boolean {
    return this.#activity.isIdle && this.#shortSleeps === 0 && end === Math.min(...this.#ends) && !this.#isClosed;
  }

  async #skipTowards(end: Micros): Promise<void> {
    const changes = this.#activity.reminderChanges;
    const untilDue = await this.#next.inMicros();
    if (!this.#isIdle(end) || changes !== this.#activity.reminderChanges) return;
    const micros = Math.min(untilDue - MARGIN_MICROS, end - this.#now);
    if (micros < LOOK_MICROS) return;
    if (this.#calendar.skippedMicros + micros > CENTURY_MICROS)
      throw new UsageError('sleep: a run can pass at most 100 years; sleep takes milliseconds');
    this.#calendar.skip(micros);
    this.#restsLeft = Math.max(0, this.#restsLeft - 1);
    if (this.#expiring === undefined) return;
    await ageResults(this.#platform, this.#calendar, this.#expiring, micros);
    this.#extendLimit();
  }

  #extendLimit(): void {
    const now = this.#clock.monotonicMicros();
    this.#calendar.extendLimit(now - this.#extendedUntil);
    this.#waitedMicros += now - this.#extendedUntil;
    this.#extendedUntil = now;
    if (this.#waitedMicros <= WAITED_MICROS_MAX) return;
    throw new UsageError(
      `sleep: ${WAITED_MICROS_MAX / SECOND / 60} minutes could not be skipped, which is about 1,500 firings. A reminder fires or fails very often, calls never stop, or a loop sleeps forever. Sleep for less, or give the reminder a longer period in this simulation`,
    );
  }
}
