/** The strings, quoted names and comments in MySQL's dialect of SQL. */

const quoted = (quote: string): string => String.raw`${quote}[^${quote}\\]*(?:(?:\\[^]|${quote}${quote})[^${quote}\\]*)*${quote}`;
const STRING = `${quoted("'")}|${quoted('"')}`;
const NAME = '`[^`]*(?:``[^`]*)*`';
/** The server runs what stands in a comment that begins with `!`, so only the marks of such a comment match. */
const COMMENT = String.raw`#.*|--(?=\s|$).*|/\*!\d*|/\*[^]*?\*/|\*/`;
const TOKEN = new RegExp(`(${STRING})|(${NAME})|${COMMENT}`, 'g');

export const identifier = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

export const unquoted = (name: string): string => (name.startsWith('`') ? name.slice(1, -1).replaceAll('``', '`') : name);

/** Of the same length, with nothing in strings, quoted names and comments that a pattern could take for code. */
export function codeOf(sql: string): string {
  return sql.replace(TOKEN, (token: string, string?: string, name?: string) => {
    if (string === undefined && name === undefined) return ' '.repeat(token.length);
    return token.charAt(0) + '_'.repeat(token.length - 2) + token.charAt(0);
  });
}

/** Its body may have semicolons, and only the server knows where it ends. */
const STORED_PROGRAM = /^\s*(?:create|alter)\s+(?:definer\s*=\s*\S+\s+)?(?:procedure|function|trigger|event)\b/i;

/**
 * Divides a query string after each semicolon that more code follows, so the parts add up to all of it. The definition of a stored program
 * keeps the rest of the string.
 */
export function statementsOf(sql: string): readonly string[] {
  if (!sql.includes(';')) return [sql];
  const code = codeOf(sql);
  const statements: string[] = [];
  let start = 0;
  for (const { index } of code.matchAll(/;(?=[\s;]*[^\s;])/g)) {
    if (STORED_PROGRAM.test(code.slice(start, index))) break;
    statements.push(sql.slice(start, index + 1));
    start = index + 1;
  }
  return [...statements, sql.slice(start)];
}

export const withoutComments = (sql: string): string =>
  sql.replace(TOKEN, (_token: string, string?: string, name?: string) => string ?? name ?? ' ');

/** Replaces the matches of a global pattern that are code. @param replacement gets the matched part of `sql` */
export function replaceInCode(sql: string, pattern: RegExp, replacement: (found: string) => string): string {
  let result = '';
  let end = 0;
  for (const { 0: match, index } of codeOf(sql).matchAll(pattern)) {
    result += sql.slice(end, index) + replacement(sql.slice(index, index + match.length));
    end = index + match.length;
  }
  return result + sql.slice(end);
}

/** Other spellings of what the classifier of SQL knows. */
const SYNONYMS: readonly (readonly [RegExp, string])[] = [
  [/\b(?:insert|replace)\s+(?:(?:low_priority|high_priority|delayed|ignore)\s+)*(?:into\s+)?(?=[\w"])/gi, 'insert into '],
  [/\b(update|delete)\s+(?:(?:low_priority|quick|ignore)\s+)+/gi, '$1 '],
  [/\bdelete\s+(?!from\b)[\w".*, ]+?\s+from\b/gi, 'delete from'],
  [/\bon\s+duplicate\s+key\s+update\b/gi, 'on conflict do update'],
  [/\block\s+in\s+share\s+mode\b/gi, 'for share'],
];

/** With empty strings, names in double quotes, and no comments, as `src/wire/sql.ts` reads it. */
export function standardSql(sql: string): string {
  const requoted = sql.replace(TOKEN, (_token: string, string?: string, name?: string) => {
    if (name !== undefined) return `"${unquoted(name).replace(/["']|--/g, '_')}"`;
    return string === undefined ? ' ' : "''";
  });
  return SYNONYMS.reduce((rest, [pattern, replacement]) => rest.replace(pattern, replacement), requoted);
}

const stringLiteral = (text: string): string => `'${text.replace(/['\\]/g, '$&$&')}'`;

export function literalOf(value: unknown): string {
  if (value === null || value === undefined) return 'null';
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean') return String(value);
  if (value instanceof Date) return stringLiteral(value.toISOString().replace('T', ' ').slice(0, -1));
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString('hex')}'`;
  if (Array.isArray(value)) return value.map(literalOf).join(', ');
  return stringLiteral(typeof value === 'string' ? value : JSON.stringify(value));
}

/** Puts the literals in place of the question marks. */
export function withLiterals(sql: string, literals: readonly string[]): string {
  let nth = 0;
  return replaceInCode(sql, /\?/g, (mark) => literals[nth++] ?? mark);
}
