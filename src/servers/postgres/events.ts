/** What a PostgreSQL host writes into the trace. No event of a client shows its statements, so reports need these. */
import { describeEvent, type EventDescription } from '../../core/event-descriptions.js';
import type { ProgramEvent, Tracer } from '../../core/ports.js';
import { keepBeside } from '../../sim/event-sources.js';
import { shortSql, tablesOf } from './sql-text.js';
import type { Observed } from '../../core/observed.js';
import type { Outcome, Statement } from './statements.js';

/** Characters that an event keeps. */
const [SQL_MAX, VALUE_MAX] = [160, 40];
const VALUES_MAX = 8;

/** A connection, as events name it. */
export interface Origin {
  /** The host of the client. */
  readonly from: string;
  /** The process id of its backend. */
  readonly pid: number;
  /** The number of its transaction block on this server; 0 outside of one. */
  readonly transaction: number;
}

type Shown = readonly (string | null)[];

interface StatementEvent extends Origin {
  readonly type: 'handle';
  readonly request: number;
  /** The SQL. Empty for an error while none runs. */
  readonly body: string;
  readonly values: Shown;
  /** The tags of its commands, or the message of its error. */
  readonly result: string;
  readonly rows: readonly Shown[];
  readonly sqlstate?: string;
}

interface WaitEvent extends Origin {
  readonly type: 'postgres.wait';
  readonly body: string;
  readonly blockers: readonly { readonly from: string; readonly pid: number; readonly transaction: number }[];
}

/** The session has ended within a transaction: its client has gone, or the server has ended it. */
interface AbandonedEvent extends Origin {
  readonly type: 'postgres.abandoned';
}

const cut = (text: string, length: number): string => (text.length <= length ? text : `${text.slice(0, length)}...`);
const oneLine = (sql: string): string => cut(sql.replace(/\s+/g, ' ').trim(), SQL_MAX);

/** A value in binary format is shown as hexadecimal. */
function shownValue(value: Buffer | null): string | null {
  if (value === null) return null;
  const head = value.subarray(0, 4 * VALUE_MAX);
  return cut(head.some((byte) => byte < '\t'.charCodeAt(0)) ? `\\x${head.toString('hex')}` : head.toString(), VALUE_MAX);
}

const shown = (values: readonly (Buffer | null)[], most = VALUES_MAX): Shown => values.slice(0, most).map(shownValue);
const tuple = (values: Shown): string => `(${values.map((value) => value ?? 'null').join(', ')})`;
const nameOf = ({ from, transaction }: Origin): string => (transaction === 0 ? from : `${from} in transaction ${transaction}`);

/** Empty if the result only repeats the command, as for `BEGIN`. */
function outcomeOf({ body, result, rows, sqlstate }: StatementEvent): string {
  const outcome = sqlstate === undefined ? [result, ...rows.map(tuple)].join(' ') : `error ${sqlstate}: ${result}`;
  return outcome.toLowerCase() === body.toLowerCase().split(/[ ;]/)[0] ? '' : outcome;
}

function sentenceOf(event: StatementEvent): string {
  const { body, values, result, sqlstate } = event;
  if (body === '' && sqlstate !== undefined) return `reports error ${sqlstate} to ${nameOf(event)}: ${result}`;
  const outcome = outcomeOf(event);
  return `runs a statement of ${nameOf(event)}: ${body}${values.length > 0 ? ` with ${tuple(values)}` : ''}${outcome === '' ? '' : ` -> ${outcome}`}`;
}

const STATEMENT: EventDescription<StatementEvent> = { sentence: sentenceOf, importance: 48 };
const FAILED_STATEMENT: EventDescription<StatementEvent> = { sentence: sentenceOf, importance: 56 };
const WAIT: EventDescription<WaitEvent> = {
  sentence: (event) => `makes ${nameOf(event)} wait for ${event.blockers.map(nameOf).join(' and ')}: ${event.body}`,
  importance: 54,
};
const ABANDONED: EventDescription<AbandonedEvent> = {
  sentence: ({ from, transaction }) => `rolls back transaction ${transaction} of ${from}, whose session has ended`,
  importance: 48,
};

export class ServerEvents {
  readonly #tracer: Tracer;
  #requests = 0;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  ended(origin: Origin, { sql, values, tags, firstRows, error, sent }: Outcome): void {
    const event: StatementEvent = {
      type: 'handle',
      ...origin,
      request: ++this.#requests,
      body: oneLine(sql),
      values: shown(values),
      result: cut(error?.message ?? tags.join('; '), SQL_MAX),
      rows: firstRows.map((row) => shown(row)),
      ...(error === undefined ? {} : { sqlstate: error.code }),
    };
    this.#emit(event, error === undefined ? STATEMENT : FAILED_STATEMENT, sent, () => ({
      request: shortSql(sql, shown(values, Infinity)),
      result: outcomeOf(event),
      ...tablesOf(sql),
    }));
  }

  waits(origin: Origin, statement: Statement | undefined, blockers: readonly Origin[]): void {
    this.#emit<WaitEvent>(
      { type: 'postgres.wait', ...origin, body: oneLine(statement?.sql ?? ''), blockers },
      WAIT,
      statement?.sent,
      () => ({
        request: shortSql(statement?.sql ?? '', shown(statement?.values ?? [], Infinity)),
        reads: Object.values(tablesOf(statement?.sql ?? '')).flat(),
      }),
    );
  }

  sessionEnded(origin: Origin): void {
    if (origin.transaction !== 0) this.#emit<AbandonedEvent>({ type: 'postgres.abandoned', ...origin }, ABANDONED, undefined, () => ({}));
  }

  #emit<Event extends ProgramEvent>(
    event: Event,
    description: EventDescription<Event>,
    sent: number | undefined,
    observed: () => Observed,
  ): void {
    keepBeside(event, { sent, observed });
    describeEvent(event, description);
    this.#tracer.emit(event);
  }
}
