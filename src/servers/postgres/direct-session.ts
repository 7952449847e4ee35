/** A superuser's session without a network, for the setup, for creating users and databases, and for `query()` of the handle. */
import type { Cluster } from './engine/cluster.js';
import type { Session } from './engine/world.js';
import {
  copyFail,
  copyRows,
  errorIn,
  Fields,
  type Message,
  MessageReader,
  query,
  queryWithValues,
  type ServerError,
  startup,
} from './messages.js';

const SUPERUSER = 'postgres';

export type Row = Record<string, unknown>;

export interface Result {
  /** Of the last statement that returns rows. */
  readonly rows: Row[];
  readonly error: ServerError | undefined;
  readonly isInTransaction: boolean;
}

/** By the oid of the type. Other types stay strings. */
const PARSERS: Readonly<Record<number, (text: string) => unknown>> = {
  16: (text) => text === 't',
  20: (text) => (Number.isSafeInteger(Number(text)) ? Number(text) : text),
  21: Number,
  23: Number,
  26: Number,
  114: JSON.parse,
  700: Number,
  701: Number,
  3802: JSON.parse,
};

function textOf(value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (value instanceof Date) return value.toISOString();
  if (value instanceof Uint8Array) return `\\x${Buffer.from(value).toString('hex')}`;
  if (Array.isArray(value)) return `{${value.map(elementOf).join(',')}}`;
  return typeof value === 'object' ? JSON.stringify(value) : (value as string | number | boolean | bigint).toString();
}

function elementOf(value: unknown): string {
  const text = textOf(value);
  return text === null || Array.isArray(value) ? (text ?? 'NULL') : `"${text.replace(/["\\]/g, '\\$&')}"`;
}

export const identifier = (name: string): string => `"${name.replaceAll('"', '""')}"`;

export const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;

export class DirectSession {
  readonly session: Session;
  readonly #reader = new MessageReader('server');
  #answers: Message[] = [];
  #hasEnded = false;
  #isBusy = true;
  #rows: string | undefined;

  /** The first result says whether the connection succeeded. */
  constructor(cluster: Cluster, database: string, settings: Readonly<Record<string, string>> = {}) {
    this.session = cluster.connect({
      data: (bytes) => this.#take(bytes),
      end: () => {
        this.#hasEnded = true;
      },
    });
    this.session.write(startup({ user: SUPERUSER, database, application_name: 'kelpie-dst', ...settings }));
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** True while the backend waits, for a lock or a time. */
  get isBusy(): boolean {
    return this.#isBusy && !this.#hasEnded;
  }

  /** Starts one statement with values, or several without. @param rows the data of `COPY ... FROM stdin` */
  send(sql: string, values: readonly unknown[] = [], rows?: string): void {
    if (this.#hasEnded) return;
    const message = values.length === 0 ? query(sql) : queryWithValues(sql, values.map(textOf));
    this.#rows = rows;
    this.#answers = [];
    this.#isBusy = true;
    this.session.write(message);
  }

  /** Runs the statement, and cancels it if it has to wait: then the result is undefined. */
  run(sql: string, values?: readonly unknown[]): Result | undefined {
    if (this.isBusy) return undefined;
    this.send(sql, values);
    if (!this.#isBusy || this.#hasEnded) return this.result();
    this.session.cancel();
    return undefined;
  }

  result(): Result {
    let columns: (readonly [name: string, type: number])[] = [];
    let rows: Row[] = [];
    let error: ServerError | undefined;
    for (const answer of this.#answers) {
      const fields = new Fields(answer);
      if (answer.type === 'E') error ??= errorIn(answer);
      else if (answer.type === 'T') [columns, rows] = [fields.list(() => columnIn(fields)), []];
      else if (answer.type === 'D') {
        const values = fields.values();
        rows.push(
          Object.fromEntries(columns.map(([name, type], nth) => [name, values[nth] && (PARSERS[type] ?? String)(String(values[nth]))])),
        );
      }
    }
    const last = this.#answers.findLast(({ type }) => type === 'Z');
    return { rows, error, isInTransaction: last !== undefined && last.message.at(-1) !== 'I'.charCodeAt(0) };
  }

  #take(bytes: Buffer): void {
    for (const answer of this.#reader.read(bytes)) {
      this.#answers.push(answer);
      if (answer.type === 'Z') this.#isBusy = false;
      if (answer.type === 'G')
        this.session.write(this.#rows === undefined ? copyFail('query() cannot send data; use INSERT') : copyRows(this.#rows));
    }
  }
}

/** A column of a RowDescription: name, table, number, type, size, modifier and format. */
function columnIn(fields: Fields): readonly [name: string, type: number] {
  const name = fields.string();
  const [, , type = 0] = ([4, 2, 4, 2, 4, 2] as const).map((bytes) => fields.integer(bytes));
  return [name, type];
}
