/**
 * Named time zones, which production has in the tables of the database `mysql`. To fill them all takes seconds. So a zone is loaded from the data
 * of `Intl` once its name and a use of zones have both occurred in what the server gets, whether as SQL, a parameter or a row.
 */
import { literalOf } from '../sql-text.js';
import type { Connection } from './connection.js';

const USES_ZONES = /convert_tz|time_zone/i;
const AREAS = 'Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US';
const WITHOUT_AREA = String.raw`UTC|UCT|GMT(?:[+-]?0)?|[CEMW]ET|[EMH]ST|[CEMP]ST\d[CEMP]DT|Cuba|Egypt|Eire|GB(?:-Eire)?|Greenwich|Hongkong|Iceland|Iran|Israel|Jamaica|Japan|Kwajalein|Libya|Navajo|NZ(?:-CHAT)?|Poland|Portugal|PRC|RO[CK]|Singapore|Turkey|Universal|W-SU|Zulu`;
const NAME = new RegExp(String.raw`(?<![a-z])(?:(?:${AREAS})(?:/[\w+-]{1,32}){1,2}|(?:${WITHOUT_AREA})(?![a-z]))`, 'gi');
/** Names that wait for a use of zones. A service may have any number of strings that look like one. */
const PENDING_MAX = 10_000;
/** The usual tables end with 2037 too. */
const END_SECONDS = 2 ** 31 - 1;
/** No offset has lasted for less. */
const STEP_SECONDS = 6 * 86_400;

type OffsetAt = (seconds: number) => number;

/** Undefined if there is no such zone. */
function offsetsOf(timeZone: string): OffsetAt | undefined {
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    return (at) => {
      const [, sign, hours = 0, minutes = 0, seconds = 0] = /GMT([+-])(\d+):(\d+)(?::(\d+))?/.exec(format.format(at * 1_000)) ?? [];
      return (sign === '-' ? -1 : 1) * (3_600 * Number(hours) + 60 * Number(minutes) + Number(seconds));
    };
  } catch {
    return undefined;
  }
}

/** The first second after `from` with another offset. There must be one within a step. */
function changeAfter(offsetAt: OffsetAt, from: number): number {
  const before = offsetAt(from);
  let low = from;
  let high = from + STEP_SECONDS;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (offsetAt(middle) === before) low = middle;
    else high = middle;
  }
  return high;
}

function insertsOf(id: number, name: string, offsetAt: OffsetAt): string {
  const transitions = [{ at: 0, offset: offsetAt(0) }];
  for (let at = STEP_SECONDS; at < END_SECONDS; at += STEP_SECONDS) {
    const offset = offsetAt(at);
    if (offset !== transitions.at(-1)?.offset) transitions.push({ at: changeAfter(offsetAt, at - STEP_SECONDS), offset });
  }
  const offsets = [...new Set(transitions.map(({ offset }) => offset))];
  return `insert into mysql.time_zone values (${id}, 'N');
    insert into mysql.time_zone_transition_type values ${offsets.map((offset, type) => `(${id}, ${type}, ${offset}, 0, '')`).join()};
    insert into mysql.time_zone_transition values ${transitions.map(({ at, offset }) => `(${id}, ${at}, ${offsets.indexOf(offset)})`).join()};
    insert into mysql.time_zone_name values (${literalOf(name)}, ${id})`;
}

export class TimeZones {
  readonly #admin: Connection;
  /** In lower case, since the server ignores case too. */
  readonly #loaded = new Set<string>();
  readonly #pending = new Set<string>();
  #isUsed = false;

  constructor(admin: Connection) {
    this.#admin = admin;
  }

  /** Call it before the server gets this text. */
  async notice(text: string): Promise<void> {
    for (const name of text.match(NAME) ?? []) if (!this.#loaded.has(name.toLowerCase())) this.#pending.add(name);
    this.#isUsed ||= USES_ZONES.test(text);
    if (!this.#isUsed && this.#pending.size < PENDING_MAX) return;

    for (const name of this.#pending) {
      const offsetAt = this.#loaded.has(name.toLowerCase()) ? undefined : offsetsOf(name);
      if (offsetAt === undefined) continue;
      this.#loaded.add(name.toLowerCase());
      await this.#admin.run(insertsOf(this.#loaded.size, name, offsetAt));
    }
    this.#pending.clear();
  }
}
