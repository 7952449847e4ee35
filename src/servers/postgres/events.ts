/** The statements of PostgreSQL as events. */
import type { Tracer } from '../../core/ports.js';
import { cut, type Origin, SessionEvents, type Shown } from '../session-events.js';
import { shownSql, tablesOf } from '../sql-text.js';
import type { Outcome, Statement } from './statements.js';

/** Characters that an event keeps. */
const VALUE_MAX = 40;
const VALUES_MAX = 8;

/** A value in binary format is shown as hexadecimal. */
function shownValue(value: Buffer | null): string | null {
  if (value === null) return null;
  const head = value.subarray(0, 4 * VALUE_MAX);
  return cut(head.some((byte) => byte < '\t'.charCodeAt(0)) ? `\\x${head.toString('hex')}` : head.toString(), VALUE_MAX);
}

const shown = (values: readonly (Buffer | null)[], most = VALUES_MAX): Shown => values.slice(0, most).map(shownValue);

export class ServerEvents {
  readonly #events: SessionEvents;

  constructor(tracer: Tracer) {
    this.#events = new SessionEvents(tracer, 'postgres');
  }

  ended(origin: Origin, { sql, values, tags, firstRows, error, sent }: Outcome): void {
    const ended = {
      body: sql,
      values: shown(values),
      result: error?.message ?? tags.join('; '),
      rows: firstRows.map((row) => shown(row)),
      ...(error === undefined ? {} : { sqlstate: error.code }),
    };
    this.#events.ended(origin, ended, { sent, observed: () => ({ ...shownSql(sql, shown(values, Infinity)), ...tablesOf(sql) }) });
  }

  waits(origin: Origin, statement: Statement | undefined, blockers: readonly Origin[]): void {
    const { sql = '', values = [], sent } = statement ?? {};
    this.#events.waits(origin, sql, blockers, {
      sent,
      observed: () => ({ ...shownSql(sql, shown(values, Infinity)), reads: Object.values(tablesOf(sql)).flat() }),
    });
  }

  sessionEnded(origin: Origin): void {
    this.#events.sessionEnded(origin);
  }
}
