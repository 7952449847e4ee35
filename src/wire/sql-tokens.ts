/**
 * The lexical rules of PostgreSQL: where strings, quoted names and comments begin and end, and the words and symbols between them. A quote that is
 * never closed is only a symbol, since reports cut statements and MySQL escapes quotes in another way.
 */

export interface SqlToken {
  /** `name` is an identifier in double quotes, and `word` a keyword, any other identifier, a number or a parameter. */
  readonly kind: 'string' | 'name' | 'comment' | 'word' | 'symbol';
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** Every character outside ASCII is a letter. */
const LETTER = String.raw`a-z_\u0080-\uffff`;
const IN_WORD = String.raw`[${LETTER}\d$]`;
/** Only at the start of a word does an `E` or a dollar sign open a string. */
const OPENING = String.raw`(?<!${IN_WORD})(?:e'|\$(?:[${LETTER}][${LETTER}\d]*)?\$)|['"]|--|/\*`;
const NEXT_OPENING = new RegExp(OPENING, 'gi');
const NEXT_TOKEN = new RegExp(String.raw`(${OPENING})|(${IN_WORD}+)|\S`, 'gi');
const LINE_END = /[\r\n]/g;
const COMMENT_MARK = /\/\*|\*\//g;
const QUOTE_MARKS: Readonly<Record<string, RegExp>> = { "'": /''?/g, '"': /""?/g, "e'": /''?|\\[^]/g };

function matchFrom(pattern: RegExp, sql: string, from: number): RegExpExecArray | null {
  pattern.lastIndex = from;
  return pattern.exec(sql);
}

/** Comments nest. */
function endOfComment(sql: string, from: number): number {
  let at = from;
  for (let depth = 1; depth > 0; at = COMMENT_MARK.lastIndex) {
    const mark = matchFrom(COMMENT_MARK, sql, at);
    if (mark === null) return sql.length;
    depth += mark[0] === '/*' ? 1 : -1;
  }
  return at;
}

/** A mark of two characters is an escape. */
function endOfQuote(marks: RegExp, sql: string, from: number): number | undefined {
  let mark = matchFrom(marks, sql, from);
  while (mark?.[0].length === 2) mark = marks.exec(sql);
  return mark === null ? undefined : mark.index + 1;
}

function opened(sql: string, start: number, opening: string): SqlToken {
  const token = (kind: SqlToken['kind'], end: number): SqlToken => ({ kind, start, end, text: sql.slice(start, end) });
  const from = start + opening.length;
  if (opening === '--') return token('comment', matchFrom(LINE_END, sql, from)?.index ?? sql.length);
  if (opening === '/*') return token('comment', endOfComment(sql, from));
  const marks = QUOTE_MARKS[opening.toLowerCase()];
  if (marks === undefined) {
    const closing = sql.indexOf(opening, from);
    return token('string', closing === -1 ? sql.length : closing + opening.length);
  }
  const end = endOfQuote(marks, sql, from);
  return end === undefined ? token('symbol', from) : token(opening === '"' ? 'name' : 'string', end);
}

/** The first token from this position on, which must not lie within one. */
export function tokenFrom(sql: string, from: number): SqlToken | undefined {
  const match = matchFrom(NEXT_TOKEN, sql, from);
  if (match === null) return undefined;
  const { 0: text, 1: opening, 2: word, index: start } = match;
  if (opening !== undefined) return opened(sql, start, opening);
  return { kind: word === undefined ? 'symbol' : 'word', start, end: start + text.length, text };
}

/** The strings, quoted names and comments. It skips the code between them, which is quicker than reading each token. */
export function quotedIn(sql: string): readonly SqlToken[] {
  const tokens: SqlToken[] = [];
  for (let match = matchFrom(NEXT_OPENING, sql, 0); match !== null; ) {
    const token = opened(sql, match.index, match[0]);
    if (token.kind !== 'symbol') tokens.push(token);
    match = matchFrom(NEXT_OPENING, sql, token.end);
  }
  return tokens;
}

/** Replaces each string, quoted name and comment. `before` is the result so far. */
export function replaceQuoted(sql: string, replace: (token: SqlToken, before: string) => string): string {
  let result = '';
  let at = 0;
  for (const token of quotedIn(sql)) {
    result += sql.slice(at, token.start);
    result += replace(token, result);
    at = token.end;
  }
  return result + sql.slice(at);
}

const OPENS_BLOCK = /(?:^|;)\s*do\s*(?:language\s+\w+\s+)?$/i;

/** With a space for each string and comment. The body of `DO` in dollar quotes stays, because it runs at once. */
export const codeOf = (sql: string): string =>
  replaceQuoted(sql, ({ kind, text }, before) => {
    if (kind === 'name') return text;
    if (!text.startsWith('$') || !OPENS_BLOCK.test(before)) return ' ';
    const quote = text.slice(0, text.indexOf('$', 1) + 1);
    return `${quote}${codeOf(text.slice(quote.length, -quote.length))}${quote}`;
  });
