/** Reads a TLA+ module into a tree, by the rules of TLC for precedence and for lists of `/\` and `\/`. */
import { INFIX, type Operator, PREFIX, sameName } from './operators.js';
import { type Bound, type Declaration, type Definition, type Expression, type Module, partOf, type Unit } from './syntax.js';
import { TlaSyntaxError, type Token, tokensOf } from './tokens.js';

const ASSUMPTIONS = ['ASSUME', 'ASSUMPTION'];
/** TLC checks the names in these, and evaluates none. */
const THEOREMS = ['AXIOM', 'THEOREM', 'LEMMA', 'PROPOSITION', 'COROLLARY'];
const DECLARATIONS: ReadonlyMap<string, Declaration['kind']> = new Map([
  ['EXTENDS', 'module'],
  ['CONSTANT', 'constant'],
  ['CONSTANTS', 'constant'],
  ['VARIABLE', 'variable'],
  ['VARIABLES', 'variable'],
  ['RECURSIVE', 'recursive'],
]);
/** Words that are not names. */
const KEYWORDS: ReadonlySet<string> = new Set([
  ...ASSUMPTIONS,
  ...THEOREMS,
  ...DECLARATIONS.keys(),
  ...'INSTANCE LOCAL THEN ELSE IN OTHER EXCEPT WITH MODULE IF CASE LET LAMBDA CHOOSE SUBSET UNION DOMAIN ENABLED UNCHANGED'.split(' '),
]);
const RULE = /^(?:-{4,}|={4,})$/;

/** Throws TlaSyntaxError. */
export const parseModule = (source: string): Module => new Parser(source).module();

const leaf = (form: Expression['form'], token: Token): Expression => ({ form, token, from: token.from, to: token.to, parts: [] });

class Parser {
  readonly #source: string;
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  /** Columns of the lists around the current position. */
  readonly #lists: number[] = [];
  #at = 0;

  constructor(source: string) {
    this.#source = source;
    this.#tokens = tokensOf(source);
    this.#end = { text: 'the end', kind: 'end', from: source.length, to: source.length, column: -1 };
  }

  module(): Module {
    const units: Unit[] = [];
    this.#next();
    this.#take('MODULE');
    this.#next();
    while (this.#here().kind !== 'end') {
      if (RULE.test(this.#here().text)) this.#next();
      else units.push(...this.#units());
    }
    return { source: this.#source, tokens: this.#tokens, units };
  }

  #units(): readonly Unit[] {
    this.#skip('LOCAL');
    const { text, from, kind: tokenKind } = this.#here();
    if (text === 'MODULE') throw new TlaSyntaxError('the embedded model checker cannot read a module in a module; use TLC', from);
    const kind = DECLARATIONS.get(text);
    if (kind !== undefined) {
      this.#next();
      return this.#separated(() => this.#declaration(kind));
    }
    if (this.#skip(...ASSUMPTIONS, ...THEOREMS)) {
      const named = this.#here(1).text === '==' ? this.#definition() : undefined;
      const body = named?.body ?? this.#expression();
      return [named ?? [], { kind: ASSUMPTIONS.includes(text) ? 'assumption' : 'theorem', body } as const].flat();
    }
    this.#refuseInstance();
    if (tokenKind !== 'name') throw this.#unexpected('the next definition');
    return [this.#definition()];
  }

  #refuseInstance(): void {
    if (this.#is('INSTANCE')) throw new TlaSyntaxError('the embedded model checker cannot read INSTANCE; use TLC', this.#here().from);
  }

  /** `N` or `F(_, _)`. */
  #declaration(kind: Declaration['kind']): Declaration {
    const name = this.#name();
    return { kind, name, arity: this.#skip('(') ? this.#until(')', () => this.#take('_')).length : 0 };
  }

  #definition(): Definition {
    const name = this.#name();
    const bounds = this.#skip('[') ? this.#until(']', () => this.#bound()) : undefined;
    const parameters = this.#skip('(') ? this.#until(')', () => this.#declaration('parameter')) : [];
    this.#take('==');
    this.#refuseInstance();
    const body = this.#expression();
    if (bounds === undefined) return { kind: 'operator', name, parameters, body };
    return { kind: 'function', name, parameters, body: { ...this.#node('function', name, [body]), bounds } };
  }

  #here(ahead = 0): Token {
    return this.#tokens[this.#at + ahead] ?? this.#end;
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

  #skip(...texts: readonly string[]): boolean {
    const isThere = this.#is(...texts);
    if (isThere) this.#at++;
    return isThere;
  }

  #take(text: string): Token {
    if (!this.#is(text)) throw this.#unexpected(`'${text}'`);
    return this.#next();
  }

  #name(expected = 'a name'): Token {
    const { kind, text } = this.#here();
    if (this.#ended() || kind !== 'name' || KEYWORDS.has(text)) throw this.#unexpected(expected);
    return this.#next();
  }

  #separated<T>(read: () => T, separator = ','): T[] {
    const items = [read()];
    while (this.#skip(separator)) items.push(read());
    return items;
  }

  #until<T>(closer: string, read: () => T): T[] {
    const items = this.#separated(read);
    this.#take(closer);
    return items;
  }

  #after(text: string): Expression {
    this.#take(text);
    return this.#expression();
  }

  #unexpected(expected: string): TlaSyntaxError {
    const { text, from } = this.#here();
    const why = 'this is a syntax error, or TLA+ that only TLC reads, such as a proof, a label or a new infix operator';
    return new TlaSyntaxError(`expected ${expected}, but found '${text}'; ${why}`, from);
  }

  /** An expression that ends with the last token that was read. */
  #node(form: Expression['form'], token: Token, parts: readonly Expression[], from = token.from): Expression {
    return { form, token, from, to: this.#here(-1).to, parts };
  }

  /** Reads as much as belongs to the right of this operator. */
  #expression(after?: Operator): Expression {
    let left = this.#operand();
    for (;;) {
      const token = this.#here();
      const operator = this.#ended() ? undefined : INFIX.get(token.text);
      if (operator === undefined || (after !== undefined && this.#endsAt(after, operator, token))) return left;
      this.#next();
      if (left.form === 'infix' && sameName(token.text) === '\\X' && sameName(left.token.text) === '\\X')
        throw new TlaSyntaxError('the embedded model checker reads a product of three sets as pairs of pairs; use TLC', token.from);
      left = this.#node('infix', token, [left, this.#expression(operator)], left.from);
    }
  }

  /** Whether the operand between two operators belongs to the first one. */
  #endsAt(first: Operator, second: Operator, { from }: Token): boolean {
    if (first.low > second.high) return true;
    if (first.high < second.low) return false;
    if (first.isPrefix || (first.isLeft && sameName(first.name) === sameName(second.name))) return true;
    throw new TlaSyntaxError(`'${first.name}' and '${second.name}' need parentheses between them`, from);
  }

  #operand(): Expression {
    const token = this.#here();
    if (this.#ended()) throw this.#unexpected('an expression');
    if (this.#is('/\\', '\\/')) return this.#list();
    const operator = PREFIX.get(token.text);
    if (operator !== undefined) return this.#node('prefix', this.#next(), [this.#expression(operator)]);
    if (this.#skip('\\A', '\\E', '\\AA', '\\EE', 'CHOOSE', 'LAMBDA')) {
      const bounds = this.#separated(() => this.#bound());
      const form = token.text === 'CHOOSE' ? 'choose' : token.text === 'LAMBDA' ? 'lambda' : 'quantifier';
      return { ...this.#node(form, token, [this.#after(':')]), bounds };
    }
    if (this.#is('IF')) return this.#node('if', token, [this.#after('IF'), this.#after('THEN'), this.#after('ELSE')]);
    if (this.#skip('CASE')) {
      const arm = (): Expression[] => [this.#is('OTHER') ? leaf('literal', this.#next()) : this.#expression(), this.#after('->')];
      return this.#node('case', token, this.#separated(arm, '[]').flat());
    }
    if (this.#skip('LET')) {
      const definitions = [this.#definition()];
      while (!this.#is('IN')) definitions.push(this.#definition());
      return { ...this.#node('let', token, [this.#after('IN')]), definitions };
    }
    return this.#suffixed(this.#atom());
  }

  /** A list of `/\` or `\/` in one column. It ends at the first token that is not to the right of this column. */
  #list(): Expression {
    const first = this.#here();
    const items: Expression[] = [];
    while (this.#is(first.text) && this.#here().column === first.column) {
      this.#next();
      this.#lists.push(first.column);
      items.push(this.#expression());
      this.#lists.pop();
    }
    return this.#node('list', first, items);
  }

  #bound(): Bound {
    const isTuple = this.#skip('<<');
    const names = this.#separated(() => this.#name('a variable'));
    if (isTuple) this.#take('>>');
    return { names, isTuple, set: this.#is('\\in') ? this.#after('\\in') : undefined };
  }

  /** Whether a bound begins here. */
  #isBound(): boolean {
    let ahead = this.#is('<<') ? 1 : 0;
    while (this.#here(ahead).kind === 'name' && this.#here(ahead + 1).text === ',') ahead += 2;
    return this.#here(ahead).kind === 'name' && this.#here(ahead + (this.#is('<<') ? 2 : 1)).text === '\\in';
  }

  #atom(): Expression {
    const token = this.#here();
    if (token.kind === 'literal') return leaf('literal', this.#next());
    if (this.#skip('@')) return leaf('name', token);
    if (this.#skip('(')) {
      const inner = this.#expression();
      this.#take(')');
      return this.#node('parentheses', token, [inner]);
    }
    if (this.#skip('<<')) {
      const parts = this.#skip('>>') ? [] : this.#until('>>', () => this.#expression());
      return this.#isSubscript() ? this.#node('step', token, [...parts, this.#subscript('_')]) : this.#node('tuple', token, parts);
    }
    if (this.#skip('{')) return this.#braces(token);
    if (this.#skip('[')) return this.#brackets(token);
    if (/^[WS]F_/.test(token.text)) {
      const subscript = this.#subscript('WF_');
      return this.#node('fairness', token, [this.#atom(), subscript]);
    }
    this.#name('an expression');
    return this.#node('name', token, this.#skip('(') ? this.#until(')', () => this.#expression()) : []);
  }

  #isSubscript(): boolean {
    return this.#here().from === this.#here(-1).to && this.#here().text.startsWith('_');
  }

  /** The subscript is a part of the token that begins with this prefix, or follows it. */
  #subscript({ length }: string): Expression {
    const token = this.#next();
    return token.text.length === length
      ? this.#atom()
      : leaf('name', { ...token, text: token.text.slice(length), from: token.from + length });
  }

  /** Indices, fields and primes. */
  #suffixed(atom: Expression): Expression {
    for (let whole = atom; ; ) {
      const token = this.#here();
      if (this.#skip("'")) whole = this.#node('prime', token, [whole], atom.from);
      else if (this.#is('[', '.')) whole = this.#node('apply', token, [whole, this.#index()], atom.from);
      else return whole;
    }
  }

  /** `.a`, `[x]` or `[x, y]`. */
  #index(): Expression {
    if (this.#skip('.')) return leaf('label', this.#name());
    const tuple = this.#node(
      'tuple',
      this.#take('['),
      this.#until(']', () => this.#expression()),
    );
    return tuple.parts.length === 1 ? partOf(tuple, 0) : tuple;
  }

  #braces(token: Token): Expression {
    if (this.#skip('}')) return this.#node('set', token, []);
    const begin = this.#at;
    const bound = this.#isBound() ? this.#bound() : undefined;
    if (bound !== undefined && this.#is(':')) return { ...this.#closed('filter', token, [this.#after(':')], '}'), bounds: [bound] };
    this.#at = begin;
    const parts = this.#separated(() => this.#expression());
    if (parts.length > 1 || !this.#skip(':')) return this.#closed('set', token, parts, '}');
    const bounds = this.#separated(() => this.#bound());
    return { ...this.#closed('image', token, parts, '}'), bounds };
  }

  #brackets(token: Token): Expression {
    const sign = this.#here(1).text;
    if (sign === '|->' || sign === ':') {
      const fields = this.#separated(() => [leaf('label', this.#name()), this.#after(sign)]);
      return this.#closed(sign === ':' ? 'records' : 'record', token, fields.flat(), ']');
    }
    if (this.#isBound()) {
      const bounds = this.#separated(() => this.#bound());
      return { ...this.#closed('function', token, [this.#after('|->')], ']'), bounds };
    }
    const first = this.#expression();
    if (this.#is('->')) return this.#closed('functions', token, [first, this.#after('->')], ']');
    if (this.#skip('EXCEPT')) return this.#closed('except', token, [first, ...this.#separated(() => this.#update())], ']');
    this.#take(']');
    if (!this.#isSubscript()) throw this.#unexpected('a subscript such as _vars');
    return this.#node('step', token, [first, this.#subscript('_')]);
  }

  /** `![a].b = value`. */
  #update(): Expression {
    const token = this.#take('!');
    const path = [this.#index()];
    while (!this.#is('=')) path.push(this.#index());
    return this.#node('update', token, [...path, this.#after('=')]);
  }

  #closed(form: Expression['form'], token: Token, parts: readonly Expression[], closer: string): Expression {
    this.#take(closer);
    return this.#node(form, token, parts);
  }
}
