/** Splits a script as psql does: into statements, the rows after `COPY ... FROM stdin`, and commands with a backslash. */

export interface Item {
  /** Positions in the script. The range includes the rows. */
  readonly start: number;
  readonly end: number;
  readonly text: string;
  readonly rows?: string;
}

/** A line comment, a string with escapes, a string, a quoted name, a word, the opening of a dollar quote or a comment, a command, or a symbol. */
const TOKEN =
  /--[^\r\n]*|[eE]'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'|'[^']*'|"[^"]*"|[\p{L}_][\p{L}\w$]*|\$(?:[\p{L}_][\p{L}\w]*)?\$|\/\*|\\.*|\S/gu;
const COMMENT_MARK = /\/\*|\*\//g;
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

/** Comments nest. */
function endOfComment(sql: string, from: number): number {
  let at = from;
  for (let depth = 1; depth > 0; ) {
    const mark = matchFrom(COMMENT_MARK, sql, at);
    if (mark === null) return sql.length;
    depth += mark[0] === '/*' ? 1 : -1;
    at = mark.index + mark[0].length;
  }
  return at;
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
  for (let match = matchFrom(TOKEN, sql, at); match !== null; match = matchFrom(TOKEN, sql, at)) {
    const [token] = match;
    at = match.index + token.length;
    if (token === '/*') at = endOfComment(sql, at);
    else if (token.startsWith('\\')) yield { start: match.index, end: at, text: token };
    else if (token === ';') {
      const statement = statementAt(sql, start ?? match.index, at);
      yield statement;
      start = undefined;
      at = statement.end;
    } else if (!token.startsWith('--')) {
      start ??= match.index;
      if (token.startsWith('$') && token.length > 1) at = after(token, sql, at);
    }
  }
  if (start !== undefined) yield statementAt(sql, start, sql.length);
}
