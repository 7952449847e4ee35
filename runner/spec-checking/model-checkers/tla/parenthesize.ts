/**
 * Adds the parentheses that a TLA+ module implies. The embedded engine reads `a \/ b => c` as `a \/ (b => c)`, and a list of `/\` as if its
 * last item went on after the list. With all parentheses written out, it has nothing left to decide. Lists become ordinary operators, so the
 * columns of the new text have no meaning. Lines stay the same.
 */
import {
  ALL_AT_LEAST,
  CHECKED_CHOICE,
  CHECKED_INTEGER,
  COMPARISONS,
  DEFINITIONS,
  INFINITE_SETS,
  localName,
  OVERFLOWING,
  REPLACED,
  refusedName,
} from './corrections.js';
import { INFIX, PREFIX, sameName } from './operators.js';
import { parseModule } from './parser.js';
import { type EditedSource, SourceEdits } from './source-edits.js';
import { type Definition, type Expression, type Module, partOf } from './syntax.js';
import { MODULE_END, type Token } from './tokens.js';

/** Throws TlaSyntaxError. */
export const parenthesize = (source: string): EditedSource => new Writer(false).write(parseModule(source));

/** Also makes the changes of `corrections.ts`. Throws TlaSyntaxError. */
export const engineText = (source: string): EditedSource => new Writer(true).write(parseModule(source));

/** The new names of the local names around an expression. */
type Renamed = ReadonlyMap<string, string>;

const OPEN_ENDED: ReadonlySet<Expression['form']> = new Set(['infix', 'prefix', 'quantifier', 'choose', 'if', 'case', 'let']);
/** The parts of these get parentheses. */
const ENCLOSING: ReadonlySet<Expression['form']> = new Set([...OPEN_ENDED, 'list', 'lambda']);

/** The engine must still find `[][Next]_vars`, and the variables of UNCHANGED. */
const needsParentheses = ({ form, token }: Expression): boolean =>
  OPEN_ENDED.has(form) && !(form === 'prefix' && PREFIX.get(token.text)?.high === 15);

/** Whether it is the left part of a chain such as `a + b + c`. */
const continues = (whole: Expression, { form, token }: Expression): boolean =>
  whole.form === 'infix' &&
  form === 'infix' &&
  INFIX.get(token.text)?.isLeft === true &&
  sameName(token.text) === sameName(whole.token.text);

class Writer {
  readonly #corrects: boolean;
  readonly #edits = new SourceEdits();
  #locals = 0;

  constructor(corrects: boolean) {
    this.#corrects = corrects;
  }

  write({ source, tokens, units }: Module): EditedSource {
    const written = new Set<Expression>();
    for (const unit of units) {
      // A named assumption is two units with one body.
      if (!('body' in unit) || written.has(unit.body)) continue;
      written.add(unit.body);
      if ('parameters' in unit) this.#definition(unit, new Map());
      else this.#expression(unit.body, new Map());
    }
    const last = tokens.at(-1);
    if (this.#corrects && last !== undefined && MODULE_END.test(last.text)) this.#edits.replace(last, `\n${DEFINITIONS}====`);
    return this.#edits.appliedTo(withoutComments(source, tokens));
  }

  #renamed(outer: Renamed, names: readonly Token[]): Renamed {
    if (!this.#corrects || names.length === 0) return outer;
    const renamed = new Map(outer);
    for (const name of names) {
      const text = localName(name.text, this.#locals++);
      renamed.set(name.text, text);
      this.#edits.replace(name, text);
    }
    return renamed;
  }

  #definition({ parameters, body }: Definition, outer: Renamed): void {
    const names = parameters.map(({ name }) => name);
    this.#expression(body, this.#renamed(outer, names));
  }

  #expression(expression: Expression, outer: Renamed): void {
    const { form, token, parts, bounds = [], definitions = [] } = expression;
    for (const { set } of bounds) if (set !== undefined) this.#enclosed(set, outer);
    const boundNames = bounds.flatMap(({ names }) => names);
    let renamed = this.#renamed(outer, boundNames);
    for (const definition of definitions) {
      renamed = this.#renamed(renamed, [definition.name]);
      this.#definition(definition, renamed);
    }
    for (const [at, part] of parts.entries()) {
      if ((form === 'step' || form === 'fairness') && at === 1 && part.form === 'tuple') this.#subscript(part);
      else if (ENCLOSING.has(form) && !(at === 0 && continues(expression, part))) this.#enclosed(part, renamed);
      else this.#expression(part, renamed);
    }
    if (form === 'list') {
      this.#edits.replace(token, '  ');
      this.#edits.wrap(expression);
    }
    if (this.#corrects) this.#correct(expression, renamed);
  }

  /** It only says which variables a step may leave unchanged, and no verdict depends on it. The engine reads a single name there. */
  #subscript(tuple: Expression): void {
    const [first] = tuple.parts;
    if (first?.form === 'name') this.#edits.replace(tuple, first.token.text.padEnd(tuple.to - tuple.from));
  }

  #enclosed(expression: Expression, renamed: Renamed): void {
    this.#expression(expression, renamed);
    if (needsParentheses(expression)) this.#edits.wrap(expression);
  }

  #correct(expression: Expression, renamed: Renamed): void {
    const { form, token } = expression;
    if (form === 'name') {
      const text = renamed.get(token.text) ?? (INFINITE_SETS.has(token.text) ? refusedName(token.text) : undefined);
      if (text !== undefined) this.#edits.replace(token, text);
    } else if (form === 'choose' && expression.bounds?.[0]?.set !== undefined) {
      this.#edits.replace(token, '');
      this.#edits.wrap(expression, ` ${CHECKED_CHOICE}({`, '})');
    } else if (form === 'infix') this.#correctIntegers(expression);
  }

  #correctIntegers(expression: Expression): void {
    const { token } = expression;
    const [left, right] = [partOf(expression, 0), partOf(expression, 1)];
    const replacement = REPLACED.get(token.text) ?? (OVERFLOWING.has(token.text) ? CHECKED_INTEGER : undefined);
    if (replacement !== undefined) this.#edits.wrap(expression, ` ${replacement}(`);
    if (REPLACED.has(token.text)) this.#edits.replace(token, ',');
    const comparison = COMPARISONS.get(token.text);
    // After a prime, `\in` chooses a value.
    if (comparison === undefined || left.form === 'prime') return;
    const isPositive = right.token.text === '\\' && partOf(right, 0).token.text === 'Nat' && isZeroSet(partOf(right, 1));
    const least = isPositive ? '1' : INFINITE_SETS.get(right.token.text);
    if (least === undefined) return;
    this.#edits.replace(token, comparison);
    if (token.text === '\\subseteq') this.#edits.wrap(expression, ` ${ALL_AT_LEAST}(`);
    this.#edits.replace(isPositive ? partOf(right, 0) : right, least);
    // What is left of `Nat \ {0}` reads `1 + 0`.
    if (isPositive) this.#edits.replace({ from: right.token.from, to: right.to }, '+ 0');
  }
}

const isZeroSet = ({ form, parts }: Expression): boolean => form === 'set' && parts.length === 1 && parts[0]?.token.text === '0';

/** The source with spaces for its comments, because the engine cannot read nested ones. */
function withoutComments(source: string, tokens: readonly Token[]): string {
  const pieces: string[] = [];
  let from = 0;
  for (const token of [...tokens, { from: source.length, to: source.length }]) {
    pieces.push(source.slice(from, token.from).replaceAll(/[^\n]/g, ' '), source.slice(token.from, token.to));
    from = token.to;
  }
  return pieces.join('');
}
