/** Reads a TLA+ module into a tree, by the rules of TLC for precedence and for lists of `/\` and `\/`. */
import { ModelCheckError } from '../model-check-error.js';
import { INFIX, NEGATIVE, type Operator, POSTFIX, PREFIX, sameName } from './operators.js';
import { afterFacts, afterProof } from './proofs.js';
import {
  type Bound,
  type Declaration,
  type Definition,
  type Expression,
  type Instance,
  type Module,
  partOf,
  positionOf,
  type Unit,
} from './syntax.js';
import { MODULE_END, TlaSyntaxError, type Token, tokensOf } from './tokens.js';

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

/** Throws ModelCheckError. */
export function parseModule(name: string, source: string): Module {
  try {
    return new Parser(name, source).module();
  } catch (error) {
    if (!(error instanceof TlaSyntaxError)) throw error;
    throw new ModelCheckError('parse', `${positionOf({ name, source }, error.offset)}: ${error.message}`);
  }
}

const leaf = (form: Expression['form'], token: Token): Expression => ({ form, token, from: token.from, to: token.to, parts: [] });

class Parser {
  readonly #module: string;
  readonly #source: string;
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  /** Columns of the lists around the current position. */
  readonly #lists: number[] = [];
  #at = 0;

  constructor(name: string, source: string) {
    this.#module = name;
    this.#source = source;
    this.#tokens = tokensOf(source);
    this.#end = { text: 'the end', kind: 'end', from: source.length, to: source.length, column: -1 };
  }

  module(): Module {
    const units: Unit[] = [];
    this.#next();
    this.#take('MODULE');
    this.#next();
    while (!MODULE_END.test(this.#here().text)) {
      if (this.#here().kind === 'end') throw this.#unexpected("the module's last line, ====");
      if (RULE.test(this.#here().text)) this.#next();
      else units.push(...this.#units());
    }
    return { name: this.#module, source: this.#source, tokens: this.#tokens, units };
  }

  #units(): readonly Unit[] {
    const isLocal = this.#skip('LOCAL');
    const { text, from } = this.#here();
    if (text === 'MODULE') {
      const position = positionOf({ name: this.#module, source: this.#source }, from);
      throw new ModelCheckError('unsupported', `${position}: the embedded model checker lacks modules within modules`);
    }
    const kind = DECLARATIONS.get(text);
    if (kind !== undefined) {
      this.#next();
      return this.#separated(() => this.#declaration(kind));
    }
    if (this.#skip(...ASSUMPTIONS, ...THEOREMS)) return this.#statement(ASSUMPTIONS.includes(text) ? 'assumption' : 'theorem');
    if (this.#skip('USE', 'HIDE')) {
      this.#at = afterFacts(this.#tokens, this.#at);
      return [];
    }
    return [this.#is('INSTANCE') ? this.#instance(undefined, [], isLocal) : this.#definition(isLocal)];
  }

  /** An assumption or a theorem, and its definition if it has a name. Proofs and `ASSUME ... PROVE` are skipped. */
  #statement(kind: 'assumption' | 'theorem'): readonly Unit[] {
    const name = this.#here(1).text === '==' ? this.#name() : undefined;
    this.#skip('==');
    const isSequent = this.#is('ASSUME');
    for (let open = 0; isSequent && this.#here().kind !== 'end'; ) {
      const { text } = this.#next();
      if (text === 'ASSUME') open++;
      if (text === 'PROVE' && --open === 0) break;
    }
    const body = this.#expression();
    this.#at = afterProof(this.#tokens, this.#at);
    if (isSequent) return [];
    const named: readonly Unit[] = name === undefined ? [] : [{ kind: 'operator', name, parameters: [], body, isLocal: false }];
    return [...named, { kind, body }];
  }

  /** `N`, `F(_, _)`, `_ + _` or `_ ^+`. */
  #declaration(kind: Declaration['kind']): Declaration {
    if (this.#skip('_')) return { kind, name: this.#next(), arity: this.#skip('_') ? 2 : 1 };
    const name = this.#name();
    return { kind, name, arity: this.#skip('(') ? this.#until(')', () => this.#take('_')).length : 0 };
  }

  #definition(isLocal: boolean): Definition | Instance {
    const { name, parameters } = this.#head();
    const bounds = this.#skip('[') ? this.#until(']', () => this.#bound()) : undefined;
    this.#take('==');
    if (this.#is('INSTANCE')) return this.#instance(name, parameters, isLocal);
    const body = this.#expression();
    if (bounds === undefined) return { kind: 'operator', name, parameters, body, isLocal };
    return { kind: 'function', name, parameters, body: { ...this.#node('function', name, [body]), bounds }, isLocal };
  }

  /** `F`, `F(a, b)`, `a ++ b`, `a ^+` or `-. a`. */
  #head(): Pick<Definition, 'name' | 'parameters'> {
    const operand = (): Declaration => ({ kind: 'parameter', name: this.#name('the next definition'), arity: 0 });
    if (this.#is('-') && this.#here(1).text === '.') {
      const name = { ...this.#next(), text: NEGATIVE };
      this.#next();
      return { name, parameters: [operand()] };
    }
    const first = operand();
    if (INFIX.has(this.#here().text) && this.#here(2).text === '==') return { name: this.#next(), parameters: [first, operand()] };
    if (this.#is(...POSTFIX)) return { name: this.#next(), parameters: [first] };
    return { name: first.name, parameters: this.#skip('(') ? this.#until(')', () => this.#declaration('parameter')) : [] };
  }

  #instance(name: Token | undefined, parameters: readonly Declaration[], isLocal: boolean): Instance {
    this.#take('INSTANCE');
    const module = this.#name('a module');
    const substitution = (): readonly [Token, Expression] => {
      const replaced = this.#next();
      this.#take('<-');
      return [replaced, this.#argument()];
    };
    return { kind: 'instance', name, parameters, module, substitutions: this.#skip('WITH') ? this.#separated(substitution) : [], isLocal };
  }

  /** An expression, or the symbol of an operator. */
  #argument(): Expression {
    const { text } = this.#here();
    const isOperand = PREFIX.has(text) || text === '/\\' || text === '\\/';
    const isSymbol = isOperand ? [',', ')'].includes(this.#here(1).text) : INFIX.has(text) || POSTFIX.includes(text);
    return isSymbol ? leaf('name', this.#next()) : this.#expression();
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
    const hint = this.#lists.length > 0 && this.#ended() ? '; indent it to the right of the /\\ or \\/ that it belongs to' : '';
    return new TlaSyntaxError(`expected ${expected}, but found '${text}'${hint}`, from);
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
      const isProduct = sameName(token.text) === '\\X';
      const before = isProduct && left.form === 'product' ? left.parts : [left];
      left = this.#node(isProduct ? 'product' : 'infix', token, [...before, this.#expression(operator)], left.from);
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
    if (this.#is('/\\', '\\/', '\\land', '\\lor')) return this.#list();
    const operator = PREFIX.get(token.text);
    if (operator !== undefined) return this.#node('prefix', this.#next(), [this.#expression(operator)]);
    if (this.#skip('\\A', '\\E', '\\forall', '\\exists', '\\AA', '\\EE', 'CHOOSE', 'LAMBDA')) {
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
      const units: Unit[] = [];
      do units.push(...(this.#is('RECURSIVE') ? this.#units() : [this.#definition(false)]));
      while (!this.#is('IN'));
      return { ...this.#node('let', token, [this.#after('IN')]), units };
    }
    const atom = this.#atom();
    // A label means nothing to a model checker.
    return atom.form === 'name' && this.#skip('::') ? this.#expression() : this.#suffixed(atom);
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
    const behind = this.#is('<<') ? ['>>', '\\in'] : ['\\in'];
    const { kind, text } = this.#here(ahead);
    return kind === 'name' && !/^(?:TRUE|FALSE)$/.test(text) && behind.every((one, at) => this.#here(ahead + 1 + at).text === one);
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
    return this.#qualified(this.#name('an expression'), true);
  }

  /** A name with its arguments, perhaps behind instances. Its first token has been read. */
  #qualified(first: Token, takesArguments: boolean): Expression {
    const path: Expression[] = [];
    for (let token = first; ; token = this.#next()) {
      const args = takesArguments && this.#skip('(') ? this.#until(')', () => this.#argument()) : [];
      const name = { ...this.#node('name', token, args, first.from), path };
      if (!this.#skip('!')) return token.kind === 'name' || INFIX.has(token.text) ? name : { ...name, form: 'subexpression' };
      path.push(name);
      // `Op!(1)` selects by arguments alone.
      if (this.#is('(')) this.#at--;
    }
  }

  #isSubscript(): boolean {
    return this.#here().from === this.#here(-1).to && this.#here().text.startsWith('_');
  }

  /** The subscript is a part of the token that begins with this prefix, or follows it. */
  #subscript({ length }: string): Expression {
    const token = this.#next();
    if (token.text.length === length) return this.#atom();
    return this.#qualified({ ...token, text: token.text.slice(length), from: token.from + length }, false);
  }

  /** Indices, fields and primes. */
  #suffixed(atom: Expression): Expression {
    for (let whole = atom; ; ) {
      const token = this.#here();
      if (this.#skip("'")) whole = this.#node('prime', token, [whole], atom.from);
      else if (this.#skip(...POSTFIX)) whole = this.#node('postfix', token, [whole], atom.from);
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
    const begin = this.#at;
    const bounds = this.#isBound() ? this.#separated(() => this.#bound()) : [];
    if (this.#is('|->')) return { ...this.#closed('function', token, [this.#after('|->')], ']'), bounds };
    this.#at = begin;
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
