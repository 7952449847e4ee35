/** Reads from the database how long it is until the next reminder is due. Events could not say that after a commit with an unknown result. */
import type { Calendar } from '../../../src/core/calendar.js';
import { type Bytes, DatabaseError, type Micros, type Platform } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { fromUtf8 } from '../../../src/kelpie/values/json.js';
import { nextKey } from '../../../src/kelpie/storage/keys.js';
import { clockRecord, reminderKeys } from '../../../src/kelpie/reminders/reminder-records.js';
import { readRange } from '../../../src/kelpie/storage/store.js';

/** A reminder that stays due for longer is lost, which `reminders-are-not-lost` reports. It no longer holds up the calendar. */
const PATIENCE_MICROS: Micros = 70 * SECOND;
/** If the record of the clock stays the same for longer, the node that counted has stopped, and the time is not known until another continues. */
const SILENT_MICROS_MAX: Micros = 4 * SECOND;
const END = reminderKeys.dueFrom(Number.MAX_SAFE_INTEGER);

const timeOf = (key: Bytes): Micros => Number(/\/(\d+)\//.exec(fromUtf8(key))?.[1]);

export class NextReminder {
  readonly #platform: Pick<Platform, 'clock' | 'database'>;
  readonly #calendar: Calendar;
  /** The version of the clock's record at the last read, and when that read began. */
  #last: { readonly version: number; readonly begunMicros: Micros } | undefined;
  /** The stored time minus the monotonic clock, rather too high than too low, and when it was learned. */
  #offset: { readonly micros: Micros; readonly learnedMicros: Micros } | undefined;

  /** The entries before this key are lost. */
  #from: Bytes = reminderKeys.dueFrom(0);
  /** The first entry, and since when it has been seen to be due. */
  #due: { readonly key: string; readonly sinceMicros: Micros } | undefined;

  constructor(platform: Pick<Platform, 'clock' | 'database'>, calendar: Calendar) {
    this.#platform = platform;
    this.#calendar = calendar;
  }

  /** Infinite if there is no reminder, and at most 0 if one is due or the time is not known yet. Call it several times a second. */
  async inMicros(): Promise<Micros> {
    try {
      return await this.#read();
    } catch (error) {
      if (error instanceof DatabaseError) return 0;
      throw error;
    }
  }

  async #read(): Promise<Micros> {
    const { clock, database } = this.#platform;
    const begunMicros = clock.monotonicMicros();
    const { snapshot } = database.transaction();
    const [stored, [first]] = await Promise.all([snapshot.get(reminderKeys.clock), readRange(snapshot, this.#from, END, 1)]);

    const record = clockRecord.decode(stored);
    // A version that the last read did not show was written after that read began.
    if (record !== undefined && this.#last !== undefined && record.version !== this.#last.version)
      this.#offset = { micros: record.micros - this.#last.begunMicros, learnedMicros: clock.monotonicMicros() };
    this.#last = { version: record?.version ?? 0, begunMicros };

    if (first === undefined) return Number.POSITIVE_INFINITY;
    const now = this.#timeAt(clock.monotonicMicros());
    if (now === undefined) return 0;
    if (timeOf(first.key) <= now) this.#waitFor(first.key, begunMicros);
    return timeOf(first.key) - now;
  }

  #waitFor(entry: Bytes, nowMicros: Micros): void {
    const key = fromUtf8(entry);
    if (key !== this.#due?.key) this.#due = { key, sinceMicros: nowMicros };
    else if (nowMicros - this.#due.sinceMicros > PATIENCE_MICROS) this.#from = nextKey(entry);
  }

  /** The time of reminders at this moment of the monotonic clock. */
  #timeAt(monotonicMicros: Micros): Micros | undefined {
    const offset = this.#offset;
    if (offset === undefined || monotonicMicros - offset.learnedMicros > SILENT_MICROS_MAX) return undefined;
    return offset.micros + monotonicMicros + this.#calendar.skippedMicros;
  }
}
