/**
 * Refuses a model that may compare values of unlike types, such as a string with a number, or put them into one set. TLC stops there with an
 * error, and the engine takes them for unequal. So every variable must keep one type, in the sense of `type-terms.ts`. The check evaluates
 * nothing, so it also refuses some models that TLC accepts.
 */
import { isSet } from '../tla-value.js';
import type { Names } from './names.js';
import { type Bound, type Definition, type Expression, partOf, Refusal } from './syntax.js';
import type { Token } from './tokens.js';
import { atom, boolean, functionOf, integer, setOf, string, tupleOf, type Type, unify } from './type-terms.js';
import type { TlaValue } from '../../../../src/core/tla.js';

/** A value, or an operator that is an argument. */
type Operand = Type | ((operands: readonly Operand[]) => Type);
/** The operands of parameters and bound variables, by the token that declares them, and of `@`. */
type Scope = ReadonlyMap<Token | '@', Operand>;

const valueOf = (operand: Operand | undefined): Type => (typeof operand === 'object' ? operand : {});

/** TLC compares a model value whose name begins like `N_` only with those that begin in the same way. */
const TYPED_MODEL_VALUE = /^[A-Za-z]_/;

export class ValueTypes {
  readonly #names: Names;
  readonly #constants: ReadonlyMap<string, TlaValue>;
  readonly #variables = new Map<Token, Type>();
  /** Definitions that are being visited. A recursive use has the same types. */
  readonly #open = new Map<Definition, readonly Operand[]>();

  constructor(names: Names, constants: ReadonlyMap<string, TlaValue>) {
    this.#names = names;
    this.#constants = constants;
  }

  /** Throws Refusal. */
  checkFormula(formula: Expression): void {
    this.#expect(formula, boolean(), new Map());
  }

  #same({ token }: Expression, first: Type, second: Type): Type {
    const [one, other] = unify(first, second) ?? [];
    if (one === undefined) return first;
    const remedy = 'give them one type, use a model value for a special case, or use TLC';
    throw new Refusal('unsupported', `${one} may meet ${other} at '${token.text}', and TLC cannot compare the two; ${remedy}`, token.from);
  }

  #expect(expression: Expression, type: Type, scope: Scope): Type {
    return this.#same(expression, type, this.#typeOf(expression, scope));
  }

  #memberOf(set: Expression, scope: Scope): Type {
    const member: Type = {};
    this.#expect(set, setOf(member), scope);
    return member;
  }

  #typeOf(expression: Expression, scope: Scope): Type {
    const { form, token, parts } = expression;
    const typeOf = (at: number): Type => this.#typeOf(partOf(expression, at), scope);
    const common = (some: readonly Expression[], type: Type = {}): Type =>
      some.reduce((known, part) => this.#expect(part, known, scope), type);
    const fields = (valueIn: (part: Expression) => Type): Type =>
      functionOf(
        string(),
        undefined,
        parts.flatMap((part, at) => (at % 2 === 0 ? [] : [[keyOf(partOf(expression, at - 1)) ?? '', valueIn(part)] as const])),
      );
    switch (form) {
      case 'literal':
      case 'label':
        return token.text === 'OTHER' ? boolean() : /^\d/.test(token.text) ? integer() : string();
      case 'name':
      case 'infix':
      case 'prefix':
        return this.#called(
          expression,
          parts.map((part) => this.#operandOf(part, scope)),
          scope,
        );
      case 'prime':
      case 'parentheses':
      case 'let':
        return typeOf(0);
      case 'step':
      case 'fairness':
        throw new Refusal('unsupported', 'the embedded model checker reads a subscript only in the specification; use TLC', token.from);
      case 'list':
        return common(parts, boolean());
      case 'if':
        common(parts.slice(0, 1), boolean());
        return common(parts.slice(1));
      case 'case':
        common(
          parts.filter((_, at) => at % 2 === 0),
          boolean(),
        );
        return common(parts.filter((_, at) => at % 2 === 1));
      case 'set':
        return setOf(common(parts));
      case 'tuple':
        return tupleOf(parts.map((_, at) => typeOf(at)));
      case 'record':
        return fields((part) => this.#typeOf(part, scope));
      case 'records':
        return setOf(fields((part) => this.#memberOf(part, scope)));
      case 'functions':
        return setOf(functionOf(this.#memberOf(partOf(expression, 0), scope), this.#memberOf(partOf(expression, 1), scope)));
      case 'apply':
        return this.#applied(typeOf(0), partOf(expression, 1), scope);
      case 'except': {
        const whole = typeOf(0);
        for (const update of parts.slice(1)) {
          const old = update.parts.slice(0, -1).reduce((type, index) => this.#applied(type, index, scope), whole);
          this.#expect(partOf(update, -1), old, new Map(scope).set('@', old));
        }
        return whole;
      }
      case 'quantifier':
      case 'choose':
      case 'filter':
      case 'image':
      case 'function':
        return this.#binding(expression, scope);
      case 'lambda':
      case 'update':
        throw new Error(`a ${form} has no value`);
    }
  }

  #binding(expression: Expression, outer: Scope): Type {
    const { form, token, bounds = [] } = expression;
    const scope = new Map(outer);
    const membersOf = ({ names, isTuple, set }: Bound): readonly Type[] => {
      if (set === undefined)
        throw new Refusal('unsupported', `TLC cannot evaluate ${token.text} without a set; write x \\in S`, token.from);
      const member = this.#memberOf(set, outer);
      const types = names.map((): Type => (isTuple ? {} : member));
      for (const [at, name] of names.entries()) scope.set(name, types[at] ?? member);
      return isTuple ? [this.#same(set, member, tupleOf(types))] : types;
    };
    const members = bounds.flatMap(membersOf);
    const key = members.length === 1 ? valueOf(members[0]) : tupleOf(members);
    const body = partOf(expression, 0);
    if (form === 'image') return setOf(this.#typeOf(body, scope));
    if (form === 'function') return functionOf(key, this.#typeOf(body, scope));
    const condition = this.#expect(body, boolean(), scope);
    return form === 'quantifier' ? condition : form === 'choose' ? key : setOf(key);
  }

  #applied(whole: Type, index: Expression, scope: Scope): Type {
    const value: Type = {};
    const [key, field] = [this.#typeOf(index, scope), keyOf(index)];
    this.#same(index, whole, field === undefined ? functionOf(key, value) : functionOf(key, undefined, [[field, value]]));
    return value;
  }

  #operandOf(argument: Expression, scope: Scope): Operand {
    if (argument.form === 'lambda') {
      const names = argument.bounds?.flatMap((bound) => bound.names) ?? [];
      return (operands) => this.#typeOf(partOf(argument, 0), bound(scope, names, operands));
    }
    return this.#names.isOperator(argument) ? (operands) => this.#called(argument, operands, scope) : this.#typeOf(argument, scope);
  }

  #called(call: Expression, operands: readonly Operand[], scope: Scope): Type {
    const meaning = this.#names.meaningOf(call);
    if (meaning === undefined) return valueOf(scope.get('@'));
    if (meaning.kind === 'standard') return this.#standard(call, meaning.signature, operands);
    const { name } = meaning;
    if ('body' in meaning) return this.#defined(call, meaning, operands, scope);
    if (meaning.kind === 'constant') return this.#constant(call, this.#constants.get(name.text));
    if (meaning.kind === 'variable') {
      const type = this.#variables.get(name) ?? {};
      this.#variables.set(name, type);
      return type;
    }
    const operand = scope.get(name);
    return typeof operand === 'function' ? operand(operands) : valueOf(operand);
  }

  /** Every use visits the definition again, because an operator may serve several types. */
  #defined(call: Expression, definition: Definition, operands: readonly Operand[], scope: Scope): Type {
    const open = this.#open.get(definition);
    if (open !== undefined) {
      for (const [at, operand] of operands.entries()) this.#same(call, valueOf(open[at]), valueOf(operand));
      return valueOf(open.at(-1));
    }
    const result: Type = {};
    this.#open.set(definition, [...operands, result]);
    const names = definition.parameters.map(({ name }) => name);
    this.#expect(definition.body, result, bound(scope, names, operands));
    this.#open.delete(definition);
    return result;
  }

  #constant(use: Expression, value: TlaValue | undefined): Type {
    if (value === undefined) return {};
    if (typeof value !== 'object') return typeof value === 'boolean' ? boolean() : typeof value === 'number' ? integer() : string();
    if (isSet(value)) return setOf(value.$set.reduce<Type>((type, member) => this.#same(use, type, this.#constant(use, member)), {}));
    const [prefix] = ('$model' in value && typeof value.$model === 'string' ? TYPED_MODEL_VALUE.exec(value.$model) : null) ?? [];
    return prefix === undefined ? {} : atom(`a model value of the type ${prefix}`);
  }

  #standard(call: Expression, signature: string, operands: readonly Operand[]): Type {
    const { text, from } = call.token;
    if (signature.endsWith('?'))
      throw new Refusal('unsupported', `the embedded model checker does not evaluate ${text} as TLC does; use TLC`, from);
    const letters: Readonly<Record<string, Type>> = { a: {}, b: {}, B: boolean(), I: integer(), S: string() };
    const read = (type: string): Type => {
      const letter = (at: number): Type => letters[type.charAt(at)] ?? {};
      if (type.startsWith('{')) return setOf(read(type.slice(1, -1)));
      if (type.startsWith('<')) return functionOf(integer(), letter(1));
      if (type.startsWith('[')) return functionOf(letter(1), letters[type.charAt(2)]);
      return type.startsWith('*') ? tupleOf([letter(1), letter(2)]) : letter(0);
    };
    const types = signature.split(' ');
    for (const [at, operand] of operands.entries()) {
      const type = types[at] ?? '';
      if (typeof operand === 'function') this.#same(call, operand([read(type.charAt(1))]), read(type.charAt(2)));
      else this.#same(call, read(type), operand);
    }
    return read(types.at(-1) ?? '');
  }
}

const bound = (scope: Scope, names: readonly Token[], operands: readonly Operand[]): Scope =>
  names.length === 0 ? scope : new Map([...scope, ...names.map((name, at) => [name, operands[at] ?? {}] as const)]);

/** The name of the field that a key selects, if the key is written out. */
const keyOf = ({ form, token }: Expression): string | undefined =>
  form === 'label' ? `"${token.text}"` : form === 'literal' ? token.text : undefined;
