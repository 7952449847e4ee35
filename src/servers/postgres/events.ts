/** The statements of PostgreSQL as events. */
import type { Tracer } from '../../core/ports.js';
import { endsWithCommit } from '../../wire/sql.js';
import { cut, type Origin, type Readable, SessionEvents, type Shown } from '../session-events.js';
import { shownSql, tablesOf } from '../sql-text.js';
import { binaryText } from './binary-values.js';
import { binaryTypeAt, type Outcome, type Statement } from './statements.js';

/** Characters that an event keeps. */
const VALUE_MAX = 40;
const VALUES_MAX = 8;

/** Bytes that are no text are shown as hexadecimal. The trace hash covers this form, so only reports decode them. */
function shownValue(value: Buffer | null): string | null {
  if (value === null) return null;
  const head = value.subarray(0, 4 * VALUE_MAX);
  return cut(head.some((byte) => byte < '\t'.charCodeAt(0)) ? `\\x${head.toString('hex')}` : head.toString(), VALUE_MAX);
}

const shown = (values: readonly (Buffer | null)[]): Shown => values.slice(0, VALUES_MAX).map(shownValue);

function decoded(values: readonly (Buffer | null)[], codes: readonly number[] = [], types: readonly number[] = []): Shown {
  return values.map((value, at) => {
    const type = binaryTypeAt(at, codes, types);
    const text = value === null || type === undefined ? undefined : binaryText(value, type);
    return text === undefined ? shownValue(value) : cut(text, VALUE_MAX);
  });
}

const parametersOf = ({ values, formats }: Statement): Shown => decoded(values, formats?.parameters, formats?.prepared.parameterTypes);

function readable(outcome: Outcome): Readable {
  const { firstRows, formats } = outcome;
  return {
    values: parametersOf(outcome).slice(0, VALUES_MAX),
    rows: firstRows.map((row) => decoded(row.slice(0, VALUES_MAX), formats?.columns, formats?.prepared.columnTypes)),
  };
}

/** After an error in the transaction, COMMIT raises none of its own, and has the tag ROLLBACK. */
const failsCommit = ({ sql, tags, error }: Outcome): boolean => (error !== undefined || tags.at(-1) === 'ROLLBACK') && endsWithCommit(sql);

export class ServerEvents {
  readonly #events: SessionEvents;

  constructor(tracer: Tracer) {
    this.#events = new SessionEvents(tracer, 'postgres');
  }

  ended(origin: Origin, outcome: Outcome): void {
    const { sql, values, formats, tags, firstRows, error, sent } = outcome;
    const ended = {
      body: sql,
      values: shown(values),
      result: error?.message ?? tags.join('; '),
      rows: firstRows.map((row) => shown(row)),
      ...(error === undefined ? {} : { sqlstate: error.code }),
    };
    this.#events.ended(origin, ended, {
      sent,
      observed: () => ({ ...shownSql(sql, parametersOf(outcome)), ...tablesOf(sql), ...(failsCommit(outcome) && { isRolledBack: true }) }),
      ...(formats && { readable: () => readable(outcome) }),
    });
  }

  waits(origin: Origin, statement: Statement | undefined, blockers: readonly Origin[]): void {
    const { sql = '', sent } = statement ?? {};
    this.#events.waits(origin, sql, blockers, {
      sent,
      observed: () => ({
        ...shownSql(sql, statement === undefined ? [] : parametersOf(statement)),
        reads: Object.values(tablesOf(sql)).flat(),
      }),
    });
  }

  sessionEnded(origin: Origin): void {
    this.#events.sessionEnded(origin);
  }
}
