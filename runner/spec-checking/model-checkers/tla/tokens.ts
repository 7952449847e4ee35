/** Splits a TLA+ module into tokens. */

/** The module has something that cannot be read, or that the embedded engine would read differently from TLC. */
export class TlaSyntaxError extends Error {
  override readonly name = 'TlaSyntaxError';
  constructor(
    message: string,
    /** Position in the source. */
    readonly offset: number,
  ) {
    super(message);
  }
}

export interface Token {
  readonly text: string;
  readonly kind: 'name' | 'literal' | 'symbol' | 'end';
  readonly from: number;
  readonly to: number;
  readonly column: number;
}

const TAB_COLUMNS = 8;

const TOKEN =
  /"(?:[^"\\]|\\.)*"|-{4,}|={4,}|\d+(?:\.\d+)?|[A-Za-z_]\w*|\\[A-Za-z]+|-\+->|<=>|\|->|\(\+\)|==|=>|=<|<=|>=|\/=|<<|>>|<-|->|<>|\[\]|~>|\/\\|\\\/|:>|::|@@|\.\.|\+\+|--|%%|\^\^|\/\/|\S/y;

export const MODULE_END = /^={4,}$/;
const MODULE_BEGIN = /-{4,}[ \t]*MODULE\b/;

/** The tokens of the module without comments, until its last line. Throws for a comment that has no end. */
export function tokensOf(source: string): Token[] {
  const tokens: Token[] = [];
  let column = 0;
  const advance = (from: number, to: number): void => {
    for (let at = from; at < to; at++) {
      const char = source[at];
      column = char === '\n' ? 0 : char === '\t' ? (Math.floor(column / TAB_COLUMNS) + 1) * TAB_COLUMNS : column + 1;
    }
  };
  // Any text may come before the module.
  let at = MODULE_BEGIN.exec(source)?.index ?? 0;
  while (at < source.length) {
    const end = afterSpace(source, at);
    if (end > at) {
      advance(at, end);
      at = end;
      continue;
    }
    TOKEN.lastIndex = at;
    const text = TOKEN.exec(source)?.[0] ?? source.charAt(at);
    const kind = /^["\d]/.test(text) ? 'literal' : /^\w/.test(text) ? 'name' : 'symbol';
    tokens.push({ text, kind, from: at, to: at + text.length, column });
    advance(at, at + text.length);
    at += text.length;
    if (MODULE_END.test(text)) break;
  }
  return tokens;
}

/** The text with a space for each character of its comments, except line ends. Throws for a comment that has no end. */
export const withoutComments = (text: string): string => {
  const marks = /"(?:[^"\\\n]|\\.)*"|\\\*|\(\*/g;
  let bare = '';
  for (let mark = marks.exec(text); mark !== null; mark = marks.exec(text)) {
    if (mark[0].startsWith('"')) continue;
    marks.lastIndex = afterSpace(text, mark.index);
    bare += text.slice(bare.length, mark.index) + text.slice(mark.index, marks.lastIndex).replaceAll(/[^\n]/g, ' ');
  }
  return bare + text.slice(bare.length);
};

/** The module from its first line on, without comments. If one has no end, the comments stay, and a model checker reports the error. */
export function codeOf(source: string): string {
  const module = source.slice(MODULE_BEGIN.exec(source)?.index);
  try {
    return withoutComments(module);
  } catch {
    return module;
  }
}

/** The end of the space or comment that begins here. */
function afterSpace(source: string, from: number): number {
  if (source.startsWith('\\*', from)) {
    const end = source.slice(from).search(/[\r\n]/);
    return end < 0 ? source.length : from + end;
  }
  if (!source.startsWith('(*', from)) return /\s/.test(source.charAt(from)) ? from + 1 : from;
  let depth = 0;
  for (let at = from; at < source.length; at++) {
    const two = source.slice(at, at + 2);
    if (two !== '(*' && two !== '*)') continue;
    depth += two === '(*' ? 1 : -1;
    at++;
    if (depth === 0) return at + 1;
  }
  throw new TlaSyntaxError('this comment has no end', from);
}
