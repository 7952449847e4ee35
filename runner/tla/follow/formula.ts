/** Reads the outermost form of a TLA+ formula. What it does not know is an `atom`, which callers copy as it is. */
import type { Token } from '../model-checkers/tla/tokens.js';
import { between, closing, outermost, splitAt } from './brackets.js';
import type { Definition, SourceModule } from './definitions.js';

export type Tokens = readonly Token[];

export type Form =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Tokens[] }
  /** `\E x \in S :` or `LET ... IN`, and the formula behind it. */
  | { readonly kind: 'binder'; readonly head: Tokens; readonly body: Tokens }
  | { readonly kind: 'if'; readonly condition: Tokens; readonly branches: readonly Tokens[] }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Tokens[] }
  | { readonly kind: 'atom' };

const JUNCTIONS: Readonly<Record<string, 'and' | 'or'>> = { '/\\': 'and', '\\land': 'and', '\\/': 'or', '\\lor': 'or' };
/** These take everything to their right. */
const OPEN_ENDED: ReadonlySet<string> = new Set(['\\E', '\\A', '\\EE', '\\AA', 'LET', 'IF', 'CASE', 'CHOOSE']);
/** These bind less than a junction. */
const WEAKER: ReadonlySet<string> = new Set(['=>', '<=>', '\\equiv', '~>', '-+->']);
const ATOM: Form = { kind: 'atom' };

const junctionOf = (token: Token | undefined): 'and' | 'or' | undefined => (token?.kind === 'symbol' ? JUNCTIONS[token.text] : undefined);

export function formOf(tokens: Tokens): Form {
  const [first] = tokens;
  if (first === undefined) return ATOM;
  const bullet = junctionOf(first);
  if (bullet !== undefined) return listOf(tokens, first, bullet);
  const end = closing(tokens, 0);
  if (first.text === '(' && end === tokens.length - 1) return formOf(tokens.slice(1, -1));
  if (first.text === 'LET') return { kind: 'binder', head: tokens.slice(0, end + 1), body: tokens.slice(end + 1) };
  if (first.text === 'IF') {
    const [condition = [], yes = []] = splitAt(tokens.slice(1, end), 'THEN');
    return { kind: 'if', condition, branches: [yes, tokens.slice(end + 1)] };
  }
  if (first.text === '\\E') {
    const [head = []] = splitAt(tokens, ':');
    const isPlain = outermost(head).every((at) => at === 0 || !OPEN_ENDED.has(head[at]?.text ?? ''));
    return isPlain ? { kind: 'binder', head: tokens.slice(0, head.length + 1), body: tokens.slice(head.length + 1) } : ATOM;
  }
  return infixOf(tokens) ?? callOf(tokens) ?? ATOM;
}

/** Items behind bullets in one column. Any other token in or before that column ends the list, which is then only an operand. */
function listOf(tokens: Tokens, first: Token, kind: 'and' | 'or'): Form {
  const outer = tokens.flatMap(({ column }, at) => (column <= first.column ? [at] : []));
  if (outer.some((at) => tokens[at]?.column !== first.column || junctionOf(tokens[at]) !== kind)) return ATOM;
  return { kind, parts: between(tokens, outer).slice(1) };
}

function infixOf(tokens: Tokens): Form | undefined {
  const operators: number[] = [];
  for (const at of outermost(tokens)) {
    const text = tokens[at]?.text ?? '';
    if (OPEN_ENDED.has(text)) break;
    if (WEAKER.has(text)) return ATOM;
    if (junctionOf(tokens[at]) === undefined) continue;
    // A junction behind an operator is a bullet.
    if (tokens[at - 1]?.kind === 'symbol' && !/^(?:[)\]}'@]|>>)$/.test(tokens[at - 1]?.text ?? '')) return ATOM;
    operators.push(at);
  }
  const [kind, other] = new Set(operators.map((at) => junctionOf(tokens[at])));
  if (kind === undefined) return undefined;
  return other === undefined ? { kind, parts: between(tokens, operators) } : ATOM;
}

/** `Name`, `Name(a, b)` or `Instance!Name(a)`. */
function callOf(tokens: Tokens): Form | undefined {
  let length = 1;
  while (tokens[length]?.text === '!') length += 2;
  if (tokens[0]?.kind !== 'name' || tokens[length - 1]?.kind !== 'name') return undefined;
  const name = tokens
    .slice(0, length)
    .map(({ text }) => text)
    .join('');
  if (length === tokens.length) return { kind: 'call', name, args: [] };
  const isCall = tokens[length]?.text === '(' && closing(tokens, length) === tokens.length - 1;
  return isCall ? { kind: 'call', name, args: splitAt(tokens.slice(length + 1, -1), ',') } : undefined;
}

/** The source on lines of its own and in its own columns, since lists depend on them. */
export function copyOf(tokens: Tokens, { source }: SourceModule): string {
  const [first] = tokens;
  return first === undefined ? '' : `\n${' '.repeat(first.column)}${source.slice(first.from, tokens.at(-1)?.to)}\n`;
}

/** The parameters of a copy of this definition. */
export const parametersOf = ({ parameters, file }: Definition): readonly string[] => parameters.map((one) => copyOf(one, file).trim());

export const callText = (name: string, args: readonly string[]): string => (args.length === 0 ? name : `${name}(${args.join(', ')})`);

/** The source in one line and without comments, for readers. */
export const oneLineOf = (tokens: Tokens): string =>
  tokens.map(({ text, from }, at) => (at === 0 || tokens[at - 1]?.to === from ? text : ` ${text}`)).join('');

/** `Lock.tla:7`. */
export const placeOf = ([first]: Tokens, { module, source }: SourceModule): string =>
  `${module}.tla:${source.slice(0, first?.from).split('\n').length}`;
