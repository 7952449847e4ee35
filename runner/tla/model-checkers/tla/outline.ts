/** Finds the declarations of a module from its tokens alone, so that it works for all of TLA+. */
import { MODULE_END, type Token, tokensOf } from './tokens.js';

/** A keyword with a list of names, and its place in the source. */
export interface Declaration {
  readonly names: readonly string[];
  readonly from: number;
  readonly to: number;
}

export interface Outline {
  /** Where the first line of the module ends, and where its last line begins. */
  readonly begin: number;
  readonly end: number;
  readonly extended: Declaration | undefined;
  readonly variables: readonly Declaration[];
  /** Every name outside of comments. */
  readonly words: ReadonlySet<string>;
}

/** `----`, `MODULE`, the name, `----`. */
const HEADER_TOKENS = 4;

/** Throws TlaSyntaxError for a comment that has no end. */
export function outlineOf(source: string): Outline {
  const tokens = tokensOf(source);
  const declarations = (keyword: RegExp): readonly Declaration[] =>
    tokens.flatMap((token, at) => (keyword.test(token.text) ? declarationAt(tokens, at) : []));
  const last = tokens.at(-1);
  return {
    begin: tokens[HEADER_TOKENS - 1]?.to ?? 0,
    end: last !== undefined && MODULE_END.test(last.text) ? last.from : source.length,
    extended: declarations(/^EXTENDS$/)[0],
    variables: declarations(/^VARIABLES?$/),
    words: new Set(tokens.filter(({ kind }) => kind === 'name').map(({ text }) => text)),
  };
}

function declarationAt(tokens: readonly Token[], keyword: number): Declaration {
  const names: Token[] = [];
  for (let at = keyword + 1; at === keyword + 1 || tokens[at - 1]?.text === ','; at += 2) names.push(...tokens.slice(at, at + 1));
  const from = tokens[keyword]?.from ?? 0;
  return { names: names.map(({ text }) => text), from, to: names.at(-1)?.to ?? from };
}
