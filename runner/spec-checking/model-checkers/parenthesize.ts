/**
 * Adds the parentheses that a TLA+ module implies. The embedded engine reads `a \/ b => c` as `a \/ (b => c)`, and a list of `/\` as if its
 * last item went on after the list. With all parentheses written out, it has nothing left to decide. Lists become ordinary operators, so the
 * columns of the new text have no meaning. Lines stay the same. On the way it replaces what `engine-integers.ts` lists.
 *
 * Precedences are those of table 6 in "Specifying Systems" by Leslie Lamport.
 */
import { COMPARISONS, DIVISION_DEFINITIONS, DIVISIONS, INFINITE_SETS, undefinedName } from './engine-integers.js';
import { type EditedSource, SourceEdits } from './source-edits.js';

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

interface Token {
  readonly text: string;
  readonly kind: 'name' | 'literal' | 'symbol' | 'end';
  readonly from: number;
  readonly to: number;
  readonly column: number;
}

/** A range of precedences. Two operators conflict when their ranges overlap, unless both are the same one that associates to the left. */
interface Operator {
  readonly name: string;
  readonly low: number;
  readonly high: number;
  readonly isLeft: boolean;
  readonly isPrefix: boolean;
}

/** A part of the text. `group` is the operator of an infix expression without parentheses around it. */
interface Part {
  readonly from: number;
  readonly to: number;
  readonly isAtom: boolean;
  readonly group?: string;
}

const INFIX = new Map<string, Operator>();
const PREFIX = new Map<string, Operator>();

function infix(names: string, low: number, high: number, isLeft = false): void {
  for (const name of names.split(' ')) INFIX.set(name, { name, low, high, isLeft, isPrefix: false });
}
infix('=>', 1, 1);
infix('<=> \\equiv ~> -+->', 2, 2);
infix('/\\ \\/ \\land \\lor', 3, 3, true);
infix('= # /= < > <= =< >= \\leq \\geq \\in \\notin \\subset \\subseteq \\supset \\supseteq \\prec \\succ \\preceq \\succeq', 5, 5);
infix('@@', 6, 6, true);
infix(':>', 7, 7);
infix('\\cup \\cap \\union \\intersect', 8, 8, true);
infix('\\', 8, 8);
infix('..', 9, 9);
infix('+ ++ (+) \\oplus', 10, 10, true);
infix('- --', 11, 11, true);
infix('% %%', 10, 11);
infix('\\X \\times', 10, 13, true);
infix('* \\o \\circ', 13, 13, true);
infix('/ // \\div', 13, 13);
infix('^ ^^', 14, 14);

function prefix(names: string, low: number, high: number): void {
  for (const name of names.split(' ')) PREFIX.set(name, { name, low, high, isLeft: false, isPrefix: true });
}
prefix('~ \\lnot \\neg', 4, 4);
prefix('ENABLED UNCHANGED [] <>', 4, 15);
prefix('SUBSET UNION', 8, 8);
prefix('DOMAIN', 9, 9);
prefix('-', 12, 12);

/** Names of the same operator. */
const SAME: Readonly<Record<string, string>> = {
  '\\land': '/\\',
  '\\lor': '\\/',
  '\\union': '\\cup',
  '\\intersect': '\\cap',
  '\\times': '\\X',
  '\\circ': '\\o',
};
const sameName = (name: string): string => SAME[name] ?? name;

const QUANTIFIERS: ReadonlySet<string> = new Set(['\\A', '\\E', '\\AA', '\\EE', 'CHOOSE']);
const CLOSERS: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}', '<<': '>>' };
const BULLETS: ReadonlySet<string> = new Set(['/\\', '\\/']);
const ASSUMPTIONS: ReadonlySet<string> = new Set(['ASSUME', 'ASSUMPTION', 'AXIOM']);
/** Words that begin a part of a module. */
const UNITS: ReadonlySet<string> = new Set([
  ...ASSUMPTIONS,
  ...'THEOREM LEMMA PROPOSITION COROLLARY CONSTANT CONSTANTS VARIABLE VARIABLES INSTANCE LOCAL RECURSIVE'.split(' '),
]);
/** Words that are not names. */
const KEYWORDS: ReadonlySet<string> = new Set([
  ...UNITS,
  ...'THEN ELSE IN OTHER EXCEPT WITH EXTENDS MODULE IF CASE LET LAMBDA CHOOSE SUBSET UNION DOMAIN ENABLED UNCHANGED'.split(' '),
]);
const TAB_COLUMNS = 8;

const TOKEN =
  /"(?:[^"\\]|\\.)*"|-{4,}|={4,}|\d+(?:\.\d+)?|[A-Za-z_]\w*|\\[A-Za-z]+|-\+->|<=>|\|->|\(\+\)|==|=>|=<|<=|>=|\/=|<<|>>|<-|->|<>|\[\]|~>|\/\\|\\\/|:>|::|@@|\.\.|\+\+|--|%%|\^\^|\/\/|\S/y;

const MODULE_END = /^={4,}$/;
const MODULE_BEGIN = /-{4,}[ \t]*MODULE\b/;

/** The tokens of the module without comments, until its last line. Throws for a comment that has no end. */
function tokensOf(source: string): Token[] {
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

/** The end of the space or comment that begins here. */
function afterSpace(source: string, from: number): number {
  if (source.startsWith('\\*', from)) {
    const end = source.indexOf('\n', from);
    return end < 0 ? source.length : end;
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

/**
 * The subscript of `[Next]_<<x, y>>`, `WF_` or `SF_`. It only says which variables a step may leave unchanged, and neither invariants nor
 * steps depend on it. The engine reads a single name there.
 */
const SUBSCRIPT = /(?<=\]_|\b[WS]F_)<<\s*(\w+)[^<>]*>>/g;

/** Throws TlaSyntaxError. */
export function parenthesize(source: string): EditedSource {
  // Positions stay the same.
  return new Reader(source.replaceAll(SUBSCRIPT, (tuple, name: string) => name.padEnd(tuple.length))).read();
}

class Reader {
  readonly #source: string;
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  readonly #edits = new SourceEdits();
  /** Columns of the lists around the current position. */
  readonly #lists: number[] = [];
  #at = 0;
  #divides = false;
  /** An assumption changes no state and no verdict, so it may use the small ranges of the engine. */
  #isInAssumption = false;

  constructor(source: string) {
    this.#source = source;
    this.#tokens = tokensOf(source);
    this.#end = { text: 'the end', kind: 'end', from: source.length, to: source.length, column: -1 };
  }

  read(): EditedSource {
    while (this.#here().kind !== 'end') {
      const { text, from } = this.#next();
      if (text === 'MODULE' && this.#at > 2)
        throw new TlaSyntaxError('the embedded model checker cannot read a module in a module; use TLC', from);
      const isAssumed = ASSUMPTIONS.has(text) && this.#tokens[this.#at + 1]?.text !== '==';
      if (text !== '==' && !isAssumed) continue;
      this.#isInAssumption = isAssumed || ASSUMPTIONS.has(this.#tokens[this.#at - 3]?.text ?? '');
      this.#expression();
      if (!this.#beginsUnit()) throw this.#unexpected('the next definition');
    }
    const last = this.#tokens.at(-1);
    if (this.#divides && last !== undefined && MODULE_END.test(last.text)) this.#edits.replace(last, `\n${DIVISION_DEFINITIONS}====`);
    return this.#edits.appliedTo(this.#withoutComments());
  }

  /** The source with spaces for its comments, because the engine cannot read nested ones. */
  #withoutComments(): string {
    const pieces: string[] = [];
    let from = 0;
    for (const token of [...this.#tokens, this.#end]) {
      pieces.push(this.#source.slice(from, token.from).replaceAll(/[^\n]/g, ' '), this.#source.slice(token.from, token.to));
      from = token.to;
    }
    return pieces.join('');
  }

  /** Whether the expression before this position is complete. Otherwise it has something unknown. */
  #beginsUnit(): boolean {
    const { text, kind } = this.#here();
    const after = this.#tokens[this.#at + 1];
    if (kind === 'end' || /^(?:-{4,}|={4,})$/.test(text) || UNITS.has(text)) return true;
    return kind === 'name' && !KEYWORDS.has(text) && after?.kind === 'symbol';
  }

  #here(): Token {
    return this.#tokens[this.#at] ?? this.#end;
  }

  /** Whether the next token is not to the right of the lists around it, so that it does not belong to their last items. */
  #ended(): boolean {
    return this.#here().column <= (this.#lists.at(-1) ?? -1);
  }

  #is(...texts: readonly string[]): boolean {
    return !this.#ended() && texts.includes(this.#here().text);
  }

  #next(): Token {
    const token = this.#here();
    this.#at++;
    return token;
  }

  #take(text: string): Token {
    if (!this.#is(text)) throw this.#unexpected(`'${text}'`);
    return this.#next();
  }

  #unexpected(expected: string): TlaSyntaxError {
    const { text, from } = this.#here();
    return new TlaSyntaxError(`expected ${expected}, but found '${text}'`, from);
  }

  #wrapped(part: Part): void {
    if (!part.isAtom) this.#edits.wrap(part);
  }

  /** Reads a part of a larger expression, such as the body of a quantifier. */
  #body(): Part {
    const part = this.#expression();
    this.#wrapped(part);
    return part;
  }

  /** Reads as much as belongs to the right of this operator. */
  #expression(after?: Operator): Part {
    let left = this.#operand();
    for (;;) {
      const token = this.#here();
      const operator = this.#ended() ? undefined : INFIX.get(token.text);
      if (operator === undefined || (after !== undefined && this.#endsAt(after, operator, token))) return left;
      this.#next();
      const right = this.#expression(operator);
      const group = sameName(operator.name);
      if (group === '\\X' && left.group === group)
        throw new TlaSyntaxError('the embedded model checker reads a product of three sets as pairs of pairs; use TLC', token.from);
      if (!(operator.isLeft && left.group === group)) this.#wrapped(left);
      this.#wrapped(right);
      left = { from: left.from, to: right.to, isAtom: false, group };
      this.#correctIntegers(left, token, right);
    }
  }

  #correctIntegers(whole: Part, operator: Token, right: Part): void {
    const division = DIVISIONS.get(operator.text);
    if (division !== undefined) {
      this.#divides = true;
      this.#edits.wrap(whole, ` ${division}`);
      this.#edits.replace(operator, ',');
    }
    const comparison = COMPARISONS.get(operator.text);
    const least = INFINITE_SETS.get(this.#source.slice(right.from, right.to));
    // Before these signs, `n \in Nat` may bind the variable of a set or a function. After a prime, it chooses a value.
    if (comparison === undefined || least === undefined || this.#is(':', '|->', ',') || this.#tokens[this.#at - 3]?.text === "'") return;
    this.#edits.replace(operator, comparison);
    this.#edits.replace(right, least);
  }

  /** Whether the operand between two operators belongs to the first one. */
  #endsAt(first: Operator, second: Operator, { from }: Token): boolean {
    if (first.low > second.high) return true;
    if (first.high < second.low) return false;
    if (first.isPrefix || (first.isLeft && sameName(first.name) === sameName(second.name))) return true;
    throw new TlaSyntaxError(`'${first.name}' and '${second.name}' need parentheses between them`, from);
  }

  #operand(): Part {
    const token = this.#here();
    if (this.#ended() || token.kind === 'end') throw this.#unexpected('an expression');
    const { text, from } = token;
    if (BULLETS.has(text)) return this.#list();
    const operator = PREFIX.get(text);
    if (operator !== undefined) {
      this.#next();
      const operand = this.#expression(operator);
      this.#wrapped(operand);
      // The engine must still find `[][Next]_vars`, and the variables of UNCHANGED.
      return { from, to: operand.to, isAtom: operator.high === 15 };
    }
    if (QUANTIFIERS.has(text)) return this.#quantified();
    switch (text) {
      case 'IF': {
        this.#next();
        this.#body();
        this.#take('THEN');
        this.#body();
        this.#take('ELSE');
        return { from, to: this.#body().to, isAtom: false };
      }
      case 'CASE':
        return this.#cases();
      case 'LET':
        return this.#let();
      case 'LAMBDA': {
        while (!this.#is(':')) this.#nextOf('a parameter');
        this.#next();
        // An operator cannot be in parentheses.
        return { from, to: this.#body().to, isAtom: true };
      }
      default:
        return this.#atom();
    }
  }

  #nextOf(expected: string): Token {
    if (this.#ended() || this.#here().kind === 'end') throw this.#unexpected(expected);
    return this.#next();
  }

  /** A list of `/\` or `\/` in one column. It ends at the first token that is not to the right of this column. */
  #list(): Part {
    const { text, column, from } = this.#here();
    let to = from;
    let items = 0;
    while (!this.#ended() && this.#here().text === text && this.#here().column === column) {
      const bullet = this.#next();
      if (items++ === 0) this.#edits.replace(bullet, '  ');
      this.#lists.push(column);
      to = this.#body().to;
      this.#lists.pop();
    }
    const part = { from, to, isAtom: true };
    this.#edits.wrap(part);
    return part;
  }

  #quantified(): Part {
    const { from } = this.#next();
    for (;;) {
      // A name, or a tuple of names.
      if (this.#is('<<')) this.#bracket();
      else this.#nextOf('a variable');
      if (this.#is('\\in')) {
        this.#next();
        this.#body();
      }
      if (!this.#is(',')) break;
      this.#next();
    }
    this.#take(':');
    return { from, to: this.#body().to, isAtom: false };
  }

  #cases(): Part {
    const { from } = this.#next();
    for (;;) {
      if (this.#is('OTHER')) this.#next();
      else this.#body();
      this.#take('->');
      const { to } = this.#body();
      if (!this.#is('[]')) return { from, to, isAtom: false };
      this.#next();
    }
  }

  #let(): Part {
    const { from } = this.#next();
    while (!this.#is('IN')) {
      while (!this.#is('==')) this.#nextOf('a definition');
      this.#next();
      this.#expression();
    }
    this.#next();
    return { from, to: this.#body().to, isAtom: false };
  }

  /** A name, a literal or brackets, with what follows it directly: arguments, indices, fields and primes. */
  #atom(): Part {
    const { text, kind, from } = this.#here();
    if (INFINITE_SETS.has(text) && !this.#isInAssumption) this.#edits.replace(this.#here(), undefinedName(text));
    let to: number;
    if (CLOSERS[text] !== undefined) to = this.#bracket();
    else if ((kind === 'name' && !KEYWORDS.has(text)) || kind === 'literal' || text === '@') to = this.#next().to;
    else throw this.#unexpected('an expression');
    for (;;) {
      const next = this.#here();
      if (this.#ended()) break;
      if (next.text === '[' || (next.text === '(' && kind === 'name') || (next.text === '<<' && /^[WS]F_$/.test(text)))
        to = this.#bracket();
      else if (next.text === "'") to = this.#next().to;
      else if (next.text === '.' || next.text === '!') {
        this.#next();
        to = this.#nextOf('a name').to;
      } else if (next.from === to && next.text.startsWith('_') && /[\])>]$/.test(this.#source.slice(0, to).slice(-1))) {
        // The subscript of `[Next]_vars`, which may be a tuple.
        to = this.#next().to;
        if (next.text === '_') to = this.#bracket();
      } else break;
    }
    return { from, to, isAtom: true };
  }

  /** Reads brackets, and returns their end. Expressions in them are separated by the signs of records, functions and sets. */
  #bracket(): number {
    const { text } = this.#next();
    const closer = CLOSERS[text] ?? ')';
    while (!this.#is(closer)) {
      if (this.#is(',', ':', '->', '|->', 'EXCEPT', '_')) this.#next();
      else if (this.#is('!')) this.#updated();
      else this.#expression();
    }
    return this.#next().to;
  }

  /** The left side of an update in EXCEPT: `![a].b =`. */
  #updated(): void {
    this.#next();
    while (!this.#is('=')) {
      if (this.#is('[')) this.#bracket();
      else this.#nextOf("'='");
    }
    this.#next();
  }
}
