/** Keeps SQL inside the simulation: time and randomness are those of the process, and no statement opens a real file. */
import type { Ambient } from '../../core/ambient.js';
import type { RunningProcess } from '../../core/environment.js';
import { instantOf, offsetMillis } from '../../sim/guard/zones.js';
import { refusalOf } from '../refusals.js';

/** What both drivers can do. Integers are bigints. */
export interface Driver {
  /** @param isPure whether it takes any number of arguments, and may stand in an index as SQLite's date functions do */
  define(name: string, isPure: boolean, call: (...args: unknown[]) => unknown): void;
  /** The first value of a query, on a connection that has SQLite's own functions. */
  evaluate(sql: string, args: readonly unknown[]): unknown;
}

/** Each with the number of its arguments before the time, which is the present when left out. */
const DATE_FUNCTIONS = { date: 0, time: 0, datetime: 0, julianday: 0, unixepoch: 0, strftime: 1 } as const;
const KEYWORDS = { current_date: [0, 10], current_time: [11, 19], current_timestamp: [0, 19] } as const;
const OPENS_FILE = /(?:^|;|\*\/)\s*(?:attach\b|vacuum\b[^;]*\binto\b)/im;

/** Waiting for the real disk would protect nothing. */
export const WITHOUT_SYNC = 'pragma synchronous = off';

const ZONE_MODIFIER = /^(?:localtime|utc)$/i;
const TIME_IN_UTC = /^now$|:\d\d(?:\.\d+)? ?(?:z|[+-]\d\d:\d\d)$/i;

const call = (driver: Driver, name: string, args: readonly unknown[]): unknown =>
  driver.evaluate(`select ${name}(${args.map(() => '?').join()}) as result`, args) ?? null;

/**
 * SQLite would take the modifiers `localtime` and `utc` from the zone of the real machine. They become shifts by the offset of the process.
 * @param zone that in which the time is known to be, where the same modifier does nothing
 */
function inOwnZone(driver: Driver, ambient: Ambient, [time, ...modifiers]: readonly unknown[], zone: string | undefined): unknown[] {
  const args = [time];
  for (const modifier of modifiers) {
    if (!ZONE_MODIFIER.test(String(modifier))) {
      args.push(modifier);
      continue;
    }
    const [from, millis] = [zone, Number(call(driver, 'unixepoch', args)) * 1_000];
    zone = String(modifier).toLowerCase();
    const shift = zone === from ? 0 : zone === 'utc' ? instantOf(ambient, millis) - millis : offsetMillis(ambient, millis);
    args.push(`${shift / 1_000} seconds`);
  }
  return args;
}

export function simulateFunctions(driver: Driver, { ambient }: RunningProcess): void {
  const now = (): string => new Date(Math.floor(ambient.wallMicros() / 1_000)).toISOString().replace('T', ' ').slice(0, -1);
  driver.define('random', false, () => Buffer.from(ambient.random.bytes(8)).readBigInt64BE());
  driver.define('randomblob', false, (length) => Buffer.from(ambient.random.bytes(Math.max(1, Number(length)))));
  for (const [name, [from, to]] of Object.entries(KEYWORDS)) driver.define(name, false, () => now().slice(from, to));
  for (const [name, at] of Object.entries(DATE_FUNCTIONS)) {
    driver.define(name, true, (...args) => {
      if (/^subsec(?:ond)?$/i.test(String(args[at]))) args.splice(at, 0, 'now');
      if (args.length === at) args[at] = 'now';
      const zone = TIME_IN_UTC.test(String(args[at])) ? 'utc' : undefined;
      if (/^now$/i.test(String(args[at]))) args[at] = now();
      return call(driver, name, [...args.slice(0, at), ...inOwnZone(driver, ambient, args.slice(at), zone)]);
    });
  }
  driver.define('timediff', true, (...args) => {
    const times = args.map((time) => (/^now$/i.test(String(time)) ? now() : time));
    return call(driver, 'timediff', times);
  });
}

export function refuseRealFiles(database: Record<'exec' | 'prepare', (...args: never[]) => unknown>, process: RunningProcess): void {
  for (const method of ['exec', 'prepare'] as const) {
    const original = database[method].bind(database) as (...args: unknown[]) => unknown;
    const value = (...args: unknown[]): unknown => {
      if (OPENS_FILE.test(String(args[0]))) throw refusalOf(process, "SQLite's ATTACH or VACUUM INTO");
      return original(...args);
    };
    Object.defineProperty(database, method, { value, writable: true, configurable: true });
  }
}
