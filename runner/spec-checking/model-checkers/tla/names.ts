/**
 * Finds what each name of a module stands for, and rejects what the parser of TLC rejects. The engine looks a name up only when it needs the
 * value, lets a second definition replace the first, and knows all standard modules without EXTENDS.
 */
import { sameName } from './operators.js';
import { LANGUAGE, MODULES, NEGATIVE } from './standard-modules.js';
import { type Declaration, type Definition, type Expression, type Module, partOf, Refusal } from './syntax.js';
import type { Token } from './tokens.js';

export type Meaning = Declaration | Definition | { readonly kind: 'standard'; readonly signature: string };

/** How far an expression looks: at constants, a state, a step, or a whole behaviour. */
export const LEVEL = { constant: 0, state: 1, action: 2, temporal: 3 } as const;

const TEMPORAL: ReadonlySet<string> = new Set(['[]', '<>', '~>', '-+->', '\\AA', '\\EE']);
const INTEGER_MAX = 2 ** 31 - 1;

export function operatorOf({ form, token: { text } }: Expression): string {
  return form === 'prefix' && text === '-' ? NEGATIVE : sameName(text);
}

/** How many arguments each parameter takes. */
function aritiesOf(meaning: Meaning): readonly number[] {
  if ('parameters' in meaning) return meaning.parameters.map(({ arity }) => arity);
  if (meaning.kind !== 'standard') return Array.from({ length: meaning.arity }, () => 0);
  const operands = meaning.signature.split(' ').slice(0, -1);
  return operands.map((type) => (type.startsWith('(') ? type.length - '(B)'.length : 0));
}

const wrong = (message: string, { from }: { readonly from: number }): Refusal => new Refusal('parse', message, from);

export class Names {
  /** What is visible at the current position; in the end, what the module defines. */
  readonly #scope = new Map<string, Meaning>();
  readonly #meanings = new Map<Expression, Meaning>();
  readonly #levels = new Map<Expression, number>();
  readonly #recursive = new Map<Meaning, Definition>();
  #updates = 0;

  /** Throws Refusal. */
  constructor({ units }: Module) {
    this.#extend(LANGUAGE);
    for (const unit of units) {
      if (unit.kind === 'module') {
        const signatures = MODULES.get(unit.name.text);
        const message = `the embedded model checker does not know the module ${unit.name.text}; use TLC`;
        if (signatures === undefined) throw new Refusal('unsupported', message, unit.name.from);
        this.#extend(signatures);
      } else if ('parameters' in unit) this.#define(unit);
      else if ('arity' in unit) this.#declare(unit);
      else if (this.#visit(unit.body) > LEVEL.constant && unit.kind === 'assumption')
        throw wrong('an assumption may use only constants; make it an invariant', unit.body);
    }
    for (const one of this.#scope.values()) if (one.kind === 'recursive') throw wrong(`${one.name.text} is never defined`, one.name);
  }

  /** What the module defines or declares under this name. */
  get(name: string): Meaning | undefined {
    return this.#scope.get(name);
  }

  /** For a name or an operator. */
  meaningOf(expression: Expression): Meaning | undefined {
    const meaning = this.#meanings.get(expression);
    return meaning === undefined ? undefined : (this.#recursive.get(meaning) ?? meaning);
  }

  /** Whether it is the name of an operator without its arguments. */
  isOperator(expression: Expression): boolean {
    const meaning = this.meaningOf(expression);
    return meaning !== undefined && aritiesOf(meaning).length > expression.parts.length;
  }

  /** Parameters count as constants. */
  levelOf(expression: Expression): number {
    return this.#levels.get(expression) ?? LEVEL.constant;
  }

  #extend(signatures: Readonly<Record<string, string>>): void {
    for (const [name, signature] of Object.entries(signatures)) this.#scope.set(name, { kind: 'standard', signature });
  }

  #declare(meaning: Declaration | Definition): void {
    const { name } = meaning;
    if (this.#scope.has(name.text)) throw wrong(`${name.text} is defined twice; rename or remove one of the two`, name);
    this.#scope.set(name.text, meaning);
  }

  #define(definition: Definition): void {
    const { kind, name, parameters, body } = definition;
    if (kind === 'function') this.#declare(definition);
    this.#within(parameters, () => this.#visit(body));
    const announced = this.#scope.get(name.text);
    if (announced?.kind === 'recursive' && announced.arity === parameters.length) {
      this.#recursive.set(announced, definition);
      this.#scope.delete(name.text);
    }
    if (kind === 'operator') this.#declare(definition);
  }

  #within(parameters: readonly Declaration[], visit: () => number): number {
    for (const parameter of parameters) this.#declare(parameter);
    const level = visit();
    for (const { name } of parameters) this.#scope.delete(name.text);
    return level;
  }

  /** Returns the level. `arity` is above 0 where an operator is passed as an argument. */
  #visit(expression: Expression, arity = 0): number {
    const { form, token, parts, bounds = [], definitions = [] } = expression;
    const names = bounds.flatMap((bound) => bound.names.map((name): Declaration => ({ kind: 'parameter', name, arity: 0 })));
    if (form === 'lambda' ? names.length !== arity : arity > 0 && form !== 'name')
      throw wrong('this argument does not fit its parameter', token);
    if (form === 'literal') checkNumber(token);
    if (form === 'record' || form === 'records') checkFields(parts);
    const meaning = form === 'name' || form === 'infix' || form === 'prefix' ? this.#resolve(expression, arity) : undefined;
    const arities = meaning === undefined ? [] : aritiesOf(meaning);
    const ofSets = bounds.map(({ set }) => (set === undefined ? LEVEL.constant : this.#visit(set)));
    for (const definition of definitions) this.#define(definition);
    if (form === 'update') this.#updates++;
    const inner = this.#within(names, () => parts.reduce((most, part, at) => Math.max(most, this.#visit(part, arities[at])), 0));
    if (form === 'update') this.#updates--;
    for (const { name } of definitions) this.#scope.delete(name.text);
    const level = this.#ownLevel(expression, Math.max(inner, ...ofSets));
    this.#levels.set(expression, level);
    return level;
  }

  #resolve(expression: Expression, arity: number): Meaning | undefined {
    const { token, parts } = expression;
    if (token.text === '@' && this.#updates > 0) return undefined;
    const name = operatorOf(expression);
    const meaning = this.#scope.get(name);
    if (meaning === undefined) {
      const [module] = [...MODULES].find(([, signatures]) => Object.hasOwn(signatures, name)) ?? [];
      throw wrong(
        `${token.text} is not defined; ${module === undefined ? 'define it before its first use' : `add ${module} to EXTENDS`}`,
        token,
      );
    }
    const { length } = aritiesOf(meaning);
    if (length !== parts.length + arity) throw wrong(`${token.text} takes ${length} arguments, not ${parts.length + arity}`, token);
    this.#meanings.set(expression, meaning);
    return meaning;
  }

  #ownLevel(expression: Expression, inner: number): number {
    const { form, token } = expression;
    if (form === 'fairness' || TEMPORAL.has(token.text)) return LEVEL.temporal;
    if (token.text === 'ENABLED') return LEVEL.state;
    if (form === 'prime' || form === 'step' || token.text === 'UNCHANGED') {
      if (this.levelOf(partOf(expression, -1)) > LEVEL.state) throw wrong('an expression with a prime cannot get a second one', token);
      return LEVEL.action;
    }
    const meaning = this.meaningOf(expression);
    if (meaning?.kind === 'variable') return LEVEL.state;
    return meaning !== undefined && 'body' in meaning ? Math.max(inner, this.levelOf(meaning.body)) : inner;
  }
}

function checkNumber(token: Token): void {
  if (/^\d/.test(token.text) && (token.text.includes('.') || Number(token.text) > INTEGER_MAX))
    throw wrong(`TLC has no number ${token.text}; use integers up to ${INTEGER_MAX}`, token);
}

function checkFields(parts: readonly Expression[]): void {
  const labels = parts.filter(({ form }) => form === 'label').map(({ token }) => token);
  const repeated = labels.find(({ text }, at) => labels.findIndex((other) => other.text === text) < at);
  if (repeated !== undefined) throw wrong(`the field ${repeated.text} is given twice; remove one of the two`, repeated);
}
