/** One statement of a client, and what reports say about it. */
import type { Caveat } from '../../../core/run.js';
import type { Operation } from '../../../wire/protocol.js';
import type { Command, Outcome } from '../../lockstep/relay.js';
import { cut, tuple } from '../../session-events.js';
import { invalidSql, shownSql, tablesOf, usesOwnData } from '../../sql-text.js';
import { mysqlOperation } from '../protocol.js';
import { remembered } from '../remembered.js';
import { codeOf, standardSql, withLiterals } from '../sql-text.js';
import { failureOf, type Response, type Result } from './results.js';
import { rewrite, type Rewritten } from './rewriting.js';
import { columnIn, shownRow } from './values.js';

const ROWS_SHOWN_MAX = 2;
const VALUES_SHOWN_MAX = 8;
const VALUE_LENGTH_MAX = 40;
const SYNTAX_ERROR = 1_064;
/** The others are no database, an ambiguous or unknown column, a wrong GROUP BY, an unknown table and an unknown routine. */
const INVALID_SQL = [SYNTAX_ERROR, 1_046, 1_052, 1_054, 1_055, 1_146, 1_305];

const rowCount = (count: number): string => `${count} ${count === 1 ? 'row' : 'rows'}`;

export class Statement {
  readonly rewritten: Rewritten;
  /** Without what stands in strings, quoted names and comments. */
  readonly code: string;
  readonly operation: Operation;
  readonly sql: string;
  readonly #tables: Omit<Command, 'text' | 'transaction'>;

  /**
   * Throws for what cannot be simulated.
   * @param bytes one character for each, since a string may have binary data
   * @param replacement what the server gets instead, while reports show the original
   */
  constructor(bytes: string, replacement = bytes) {
    this.rewritten = rewrite(replacement);
    this.sql = Buffer.from(bytes, 'latin1').toString();
    this.code = codeOf(this.sql).trim();
    this.operation = mysqlOperation(this.sql);
    this.#tables = tablesOf(standardSql(this.sql));
  }

  get isSingle(): boolean {
    return !/;\s*\S/.test(this.code);
  }

  get hasSeveralParts(): boolean {
    return !this.isSingle || /^call\b/i.test(this.code);
  }

  /** @param literals of its parameters */
  commandWith(literals: readonly string[], transaction: number): Command {
    const shown = literals.map((literal) => (literal.length <= VALUE_LENGTH_MAX ? literal : `${cut(literal, VALUE_LENGTH_MAX)}'`));
    const { request, ...longer } = shownSql(withLiterals(this.operation.text, shown), []);
    return { text: request, ...longer, transaction, ...this.#tables };
  }

  resultOf(response: Response, isBinary: boolean): Pick<Outcome, 'result' | 'errorCode'> {
    const failure = failureOf(response);
    if (failure !== undefined) return { result: failure.message, errorCode: String(failure.errno) };
    const parts = response.results.map((result) => this.#wordsOf(result, isBinary));
    return { result: parts.filter((part) => part !== '').join('; ') };
  }

  /** A client may catch the error, so that a run passes although the service does not work. */
  caveatOf(response: Response): Caveat | undefined {
    const failure = failureOf(response);
    if (failure === undefined || !INVALID_SQL.includes(failure.errno) || !usesOwnData(this.sql)) return undefined;
    // The message of a syntax error quotes the SQL, which may contain data.
    return invalidSql('mysql', 'MySQL', failure.errno === SYNTAX_ERROR ? 'syntax error' : failure.message);
  }

  #wordsOf(result: Result, isBinary: boolean): string {
    if (result.kind === 'done') return this.operation.isWrite ? `${rowCount(result.affectedRows)} affected` : '';
    if (result.kind === 'failure') return result.message;
    const columns = result.columns.map(columnIn);
    const rows = result.rows.slice(0, ROWS_SHOWN_MAX).map((row) => shownRow(row, columns, isBinary).slice(0, VALUES_SHOWN_MAX));
    return [
      rowCount(result.rows.length),
      ...rows.map((values) => tuple(values.map((value) => value && cut(value, VALUE_LENGTH_MAX)))),
    ].join(' ');
  }
}

export const statementOf = remembered((bytes) => new Statement(bytes));

/** @param payload of a command to run or to prepare SQL */
export const sqlIn = (payload: Buffer): string => payload.toString('latin1', 1);
