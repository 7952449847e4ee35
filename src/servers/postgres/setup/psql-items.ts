/** Splits a script as psql does: into statements, the rows after `COPY ... FROM stdin`, and commands with a backslash. */
import { tokenFrom } from '../../../wire/sql-tokens.js';

export interface Item {
  /** Positions in the script. The range includes the rows. */
  readonly start: number;
  readonly end: number;
  readonly text: string;
  readonly rows?: string;
}

const LINE_END = /[\r\n]/g;
const COPIES_ROWS = /^copy\b[^;']*\bfrom\s+stdin\b/i;
const END_OF_ROWS = /(?<=\n)\\\.(?=\r?\n|$)/g;

function matchFrom(pattern: RegExp, sql: string, from: number): RegExpExecArray | null {
  pattern.lastIndex = from;
  return pattern.exec(sql);
}

function after(text: string, sql: string, from: number): number {
  const at = sql.indexOf(text, from);
  return at === -1 ? sql.length : at + text.length;
}

function statementAt(sql: string, start: number, end: number): Item {
  const text = sql.slice(start, end);
  if (!COPIES_ROWS.test(text)) return { start, end, text };
  const firstRow = after('\n', sql, end);
  const afterRows = matchFrom(END_OF_ROWS, sql, firstRow)?.index ?? sql.length;
  return { start, end: after('\\.', sql, afterRows), text, rows: sql.slice(firstRow, afterRows) };
}

/** A body of `BEGIN ATOMIC` or of a rule counts as several statements. */
export function* itemsOf(sql: string): Iterable<Item> {
  let start: number | undefined;
  let at = 0;
  for (let token = tokenFrom(sql, at); token !== undefined; token = tokenFrom(sql, at)) {
    at = token.end;
    if (token.text === '\\') {
      at = matchFrom(LINE_END, sql, at)?.index ?? sql.length;
      yield { start: token.start, end: at, text: sql.slice(token.start, at) };
    } else if (token.text === ';') {
      const statement = statementAt(sql, start ?? token.start, at);
      yield statement;
      start = undefined;
      at = statement.end;
    } else if (token.kind !== 'comment') start ??= token.start;
  }
  if (start !== undefined) yield statementAt(sql, start, sql.length);
}
