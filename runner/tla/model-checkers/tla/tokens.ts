/** Splits a TLA+ module into tokens. */
import { INFIX, POSTFIX, PREFIX } from './operators.js';

/** The module has something that cannot be read. */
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

/** The number of a step in a proof, such as `<1>2.`. */
export const PROOF_STEP = /^<(\d+|[*+])>/;

const MARKS = String.raw`|-> == << >> <- -> :: \A \E \AA \EE \forall \exists`.split(' ');
/** The longest first. Words are names. */
const SYMBOLS = [...MARKS, ...INFIX.keys(), ...PREFIX.keys(), ...POSTFIX]
  .filter((symbol) => !/^\w/.test(symbol))
  .sort((a, b) => b.length - a.length);

const LITERAL = /"(?:[^"\\\n]|\\.)*"|\d+(?:\.\d+)?(?!\w)|\\[bB][01]+|\\[oO][0-7]+|\\[hH][\da-fA-F]+/y;
const NAME = /\w+/y;
const SYMBOL = new RegExp(String.raw`-{4,}|={4,}|<(?:\d+|[*+])>(?!>)\w*\.*|${SYMBOLS.map(RegExp.escape).join('|')}|\S`, 'uy');
const KINDS = [
  ['literal', LITERAL],
  ['name', NAME],
  ['symbol', SYMBOL],
] as const;

function tokenAt(source: string, from: number, column: number): Token {
  for (const [kind, pattern] of KINDS) {
    pattern.lastIndex = from;
    const [text] = pattern.exec(source) ?? [];
    if (text !== undefined) return { text, kind, from, to: from + text.length, column };
  }
  throw new TlaSyntaxError('this character cannot be read', from);
}

export const MODULE_END = /^={4,}$/;
const MODULE_BEGIN = /-{4,}[ \t]*MODULE\b/;

/** The tokens of the module without comments, until its last line. Throws for a comment that has no end. */
export function tokensOf(source: string): Token[] {
  const tokens: Token[] = [];
  let column = 0;
  const advance = (from: number, to: number): void => {
    for (let at = from; at < to; at++) {
      const char = source[at];
      column = char === '\n' || char === '\r' ? 0 : char === '\t' ? (Math.floor(column / TAB_COLUMNS) + 1) * TAB_COLUMNS : column + 1;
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
    const token = tokenAt(source, at, column);
    tokens.push(token);
    advance(at, token.to);
    at = token.to;
    if (MODULE_END.test(token.text)) break;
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
