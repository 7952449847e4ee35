/** Divides a query string into its statements, by the lexical rules of PostgreSQL. */

const QUOTED = String.raw`(?<![\w$])e'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"|(?<![\w$])(\$(?:[a-z_]\w*)?\$)[^]*?\1`;
const TOKEN = new RegExp(String.raw`${QUOTED}|--.*|/\*|\*/|[();]|[\w$]+|\S`, 'gi');
const COMMENT_MARK = /\/\*|\*\//g;

/** Comments nest. @param from behind the mark that opens it */
function endOfComment(sql: string, from: number): number {
  let depth = 1;
  for (const { 0: mark, index } of sql.slice(from).matchAll(COMMENT_MARK)) {
    depth += mark === '/*' ? 1 : -1;
    if (depth === 0) return from + index + mark.length;
  }
  return sql.length;
}

/** Without those that are empty. A semicolon in parentheses or in the body `BEGIN ATOMIC` of a routine ends nothing. */
export function statementsIn(sql: string): readonly string[] {
  if (!/;\s*\S/.test(sql)) return [sql];
  const statements: string[] = [];
  const tokens = new RegExp(TOKEN);
  let start: number | undefined;
  let parentheses = 0;
  let blocks = 0;
  let previous = '';
  for (let match = tokens.exec(sql); match !== null; match = tokens.exec(sql)) {
    const token = match[0].toLowerCase();
    if (token === '/*') tokens.lastIndex = endOfComment(sql, tokens.lastIndex);
    if (token === '/*' || token.startsWith('--')) continue;

    if (token === '(') parentheses++;
    else if (token === ')') parentheses--;
    else if (token === 'atomic' && previous === 'begin') blocks++;
    else if (token === 'case' && blocks > 0) blocks++;
    else if (token === 'end' && blocks > 0) blocks--;
    previous = token;

    if (token !== ';' || parentheses > 0 || blocks > 0) start ??= match.index;
    else if (start !== undefined) {
      statements.push(sql.slice(start, match.index));
      start = undefined;
    }
  }
  return start === undefined ? statements : [...statements, sql.slice(start)];
}
