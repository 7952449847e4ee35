/** A statement as reports show it, and what it reads and writes. */
import type { Access } from '../core/observed.js';
import type { Caveat } from '../core/run.js';
import { cutSql } from '../wire/cut-sql.js';
import { plainName, queriedTables, writtenTables } from '../wire/sql.js';
import { statementsIn } from '../wire/sql-statements.js';

const LENGTH_MAX = 160;
/** A report of `races` chooses among the values of a write once it knows which cells are wrong. */
const WRITE_LENGTH_MAX = 2_000;
const CHANNEL = /^\s*(listen|notify)\s+("[^"]+"|\w+)/i;

const USES_DATA = /^(?:\s|--.*\n|\/\*[^*]*\*\/)*(?:select|insert|update|delete|merge|with|call)\b/i;
/** Migration tools and job queues read their own table to learn whether it exists. */
const PROBE = /\bfrom\s+\S*(?:migrat|(?:\b|schema_?|db_)version)/i;

const asResource = (table: string): string => `table ${table}`;

export function tablesOf(sql: string): Required<Access> {
  const [, verb, channel] = CHANNEL.exec(sql) ?? [];
  if (verb !== undefined) return { reads: [], writes: [`channel ${plainName(channel)}`] };
  const written = writtenTables(sql);
  const read = queriedTables(sql).filter((table) => !written.includes(table));
  return { reads: read.map(asResource), writes: written.map(asResource) };
}

const literal = (value: string | null): string => (value === null ? 'null' : /^-?[\d.]+$/.test(value) ? value : `'${value}'`);

/** One line with the values in place of their parameters. */
export function shownSql(sql: string, values: readonly (string | null)[]): { readonly request: string; readonly statement?: string } {
  const line = sql
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/\$(\d+)/g, (parameter, nth: string) => (Number(nth) <= values.length ? literal(values[Number(nth) - 1] ?? null) : parameter));
  const request = cutSql(line, LENGTH_MAX);
  return request === line || !/^(?:insert|update)\b/i.test(line) ? { request } : { request, statement: cutSql(line, WRITE_LENGTH_MAX) };
}

/** Whether the service would not work if the statement were invalid. */
export const usesOwnData = (sql: string): boolean => statementsIn(sql).some((statement) => USES_DATA.test(statement)) && !PROBE.test(sql);

export const invalidSql = (maker: string, product: string, reason: string): Caveat => ({
  id: `${maker}/invalid-sql/${reason}`,
  text: `${product} rejected a statement: ${reason}. The code that depends on it may be untested. Correct the statement, or the option 'schema'.`,
});
