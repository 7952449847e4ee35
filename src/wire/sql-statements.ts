/** Divides a query string into its statements, as PostgreSQL does. */
import { tokenFrom } from './sql-tokens.js';

/** Without those that are empty. A semicolon in parentheses or in the body `BEGIN ATOMIC` of a routine ends nothing. */
export function statementsIn(sql: string): readonly string[] {
  if (!/;\s*\S/.test(sql)) return [sql];
  const statements: string[] = [];
  let start: number | undefined;
  let parentheses = 0;
  let blocks = 0;
  let previous = '';
  for (let found = tokenFrom(sql, 0); found !== undefined; found = tokenFrom(sql, found.end)) {
    if (found.kind === 'comment') continue;
    const token = found.text.toLowerCase();

    if (token === '(') parentheses++;
    else if (token === ')') parentheses--;
    else if (token === 'atomic' && previous === 'begin') blocks++;
    else if (token === 'case' && blocks > 0) blocks++;
    else if (token === 'end' && blocks > 0) blocks--;
    previous = token;

    if (token !== ';' || parentheses > 0 || blocks > 0) start ??= found.start;
    else if (start !== undefined) {
      statements.push(sql.slice(start, found.start));
      start = undefined;
    }
  }
  return start === undefined ? statements : [...statements, sql.slice(start)];
}
