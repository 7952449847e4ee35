/**
 * TLC reads an initial predicate and an action from left to right. A variable gets its value from `x' = e`, `x' \in S` or UNCHANGED, must not
 * be read before, and must have one in the end. The engine guesses values where that does not hold, so such a model is refused.
 */
import { LEVEL, type Names, operatorOf } from './names.js';
import { childrenOf, type Definition, type Expression, partOf, Refusal, withoutParentheses } from './syntax.js';
import type { Token } from './tokens.js';

/** An expression with the arguments of the parameters around it. TLC substitutes them, so an argument may be an action or a variable. */
interface Closure {
  readonly expression: Expression;
  readonly scope: ReadonlyMap<Token, Closure>;
}

/** The variables that certainly have a value. */
type Assigned = ReadonlySet<string>;

/** Throws Refusal. `formulas` are the conjuncts of the initial predicate, or the action. */
export function checkAssignments(names: Names, variables: readonly string[], formulas: readonly Expression[], isInitial: boolean): void {
  const reader = new AssignmentReader(names, variables, isInitial);
  const assigned = formulas.reduce<Assigned>((before, expression) => reader.after({ expression, scope: new Map() }, before), new Set());
  const missing = variables.find((name) => !assigned.has(name));
  if (missing === undefined) return;
  const message = isInitial
    ? `an initial state may leave ${missing} without a value; add ${missing} = ...`
    : `a step may leave ${missing}' without a value; add ${missing}' = ... or UNCHANGED ${missing} to every action`;
  throw new Refusal('evaluation', message, formulas[0]?.from ?? 0);
}

class AssignmentReader {
  readonly #names: Names;
  readonly #variables: readonly string[];
  readonly #isInitial: boolean;
  /** The definitions around the current position, at which a recursion ends. */
  readonly #open = new Set<Definition>();

  constructor(names: Names, variables: readonly string[], isInitial: boolean) {
    this.#names = names;
    this.#variables = variables;
    this.#isInitial = isInitial;
  }

  after(formula: Closure, before: Assigned): Assigned {
    const { expression, scope } = formula;
    const { form, parts } = expression;
    const inner = (part: Expression): Closure => ({ expression: part, scope });
    const inTurn = (some: readonly Expression[]): Assigned => some.reduce((assigned, part) => this.after(inner(part), assigned), before);
    const inAny = (some: readonly Expression[], conditions: readonly Expression[] = []): Assigned => {
      for (const condition of conditions) this.#read(inner(condition), before, this.#isInitial);
      const each = some.map((part) => this.after(inner(part), before));
      return new Set(this.#variables.filter((name) => each.every((assigned) => assigned.has(name))));
    };
    const operator = ['list', 'infix', 'prefix', 'quantifier', 'name'].includes(form) ? operatorOf(expression) : form;
    switch (operator) {
      case 'FALSE':
        return new Set(this.#variables);
      case '/\\':
      case 'parentheses':
      case 'let':
        return inTurn(parts);
      case '\\/':
        return inAny(parts);
      case '\\E':
        return inAny(
          parts,
          expression.bounds?.flatMap(({ set }) => set ?? []),
        );
      case 'if':
        return inAny(parts.slice(1), parts.slice(0, 1));
      case 'case':
        return inAny(
          parts.filter((_, at) => at % 2 === 1),
          parts.filter((_, at) => at % 2 === 0),
        );
      case 'UNCHANGED':
        return this.#unchanged(inner(partOf(expression, 0)), before);
      case '=':
      case '\\in': {
        const target = this.#target(inner(partOf(expression, 0)), this.#isInitial);
        if (target === undefined) break;
        this.#read(inner(partOf(expression, 1)), before, this.#isInitial);
        return new Set(before).add(target);
      }
      default:
    }
    const assigned = this.#expanded(formula, (body) => this.after(body, before));
    if (assigned === undefined) this.#read(formula, before, this.#isInitial);
    return assigned ?? before;
  }

  /** Visits what a parameter or a definition stands for. Undefined for anything else. */
  #expanded<T>({ expression, scope }: Closure, visit: (body: Closure) => T): T | undefined {
    const meaning = expression.form === 'name' ? this.#names.meaningOf(expression) : undefined;
    const argument = meaning?.kind === 'parameter' && meaning.arity === 0 ? scope.get(meaning.name) : undefined;
    if (argument !== undefined) return visit(argument);
    if (meaning === undefined || !('body' in meaning) || this.#open.has(meaning)) return undefined;
    const given = expression.parts.flatMap((part, at) =>
      meaning.parameters.slice(at, at + 1).map(({ name }) => [name, { expression: part, scope }] as const),
    );
    this.#open.add(meaning);
    const result = visit({ expression: meaning.body, scope: new Map([...scope, ...given]) });
    this.#open.delete(meaning);
    return result;
  }

  /** The variable that the left side of `=` or `\in` gives a value. `isNew` says that names stand for the new state here. */
  #target({ expression: written, scope }: Closure, isNew: boolean): string | undefined {
    const expression = withoutParentheses(written);
    if (expression.form === 'prime') return this.#target({ expression: partOf(expression, 0), scope }, true);
    const meaning = this.#names.meaningOf(expression);
    if (meaning?.kind === 'variable') return isNew ? meaning.name.text : undefined;
    return meaning?.kind === 'parameter' ? this.#expanded({ expression, scope }, (body) => this.#target(body, isNew)) : undefined;
  }

  #unchanged({ expression: written, scope }: Closure, before: Assigned): Assigned {
    const closure = { expression: withoutParentheses(written), scope };
    const { form, parts } = closure.expression;
    if (form === 'tuple') return parts.reduce((assigned, expression) => this.#unchanged({ expression, scope }, assigned), before);
    const target = this.#target(closure, true);
    const assigned = target === undefined ? this.#expanded(closure, (body) => this.#unchanged(body, before)) : new Set(before).add(target);
    if (assigned === undefined) this.#read(closure, before, true);
    return assigned ?? before;
  }

  #read(closure: Closure, assigned: Assigned, isNew: boolean): void {
    const { expression, scope } = closure;
    const { form, token } = expression;
    // ENABLED looks at a step of its own.
    if (token.text === 'ENABLED' || (!isNew && scope.size === 0 && this.#names.levelOf(expression) < LEVEL.action)) return;
    if (isNew && this.#names.meaningOf(expression)?.kind === 'variable' && !assigned.has(token.text)) {
      const name = `${token.text}${this.#isInitial ? '' : "'"}`;
      throw new Refusal('evaluation', `${name} may be read before it has a value; write ${name} = ... first`, token.from);
    }
    const isPrimed = isNew || form === 'prime' || token.text === 'UNCHANGED';
    const isExpanded = this.#expanded(closure, (body) => {
      this.#read(body, assigned, isPrimed);
      return true;
    });
    if (isExpanded === true && expression.parts.length === 0) return;
    for (const child of childrenOf(expression)) this.#read({ expression: child, scope }, assigned, isPrimed);
  }
}
