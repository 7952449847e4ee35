/**
 * Finds what each name of a spec stands for, and rejects what the parser of TLC rejects. An instance is resolved as a copy of its module, in
 * which each constant and variable is a definition with the substituted expression. So the evaluator knows nothing of modules.
 */
import { NEGATIVE, sameName } from '../model-checkers/tla/operators.js';
import {
  type Declaration,
  type Expression,
  type Instance,
  type Module,
  partOf,
  type Unit,
  type Definition as Written,
} from '../model-checkers/tla/syntax.js';
import type { Token } from '../model-checkers/tla/tokens.js';
import { type Atoms, unquoted } from './atoms.js';
import { INTEGER_MAX, LANGUAGE, STANDARD_MODULES } from './standard-modules.js';
import { bodyOf, type Connective, type Definition, errorAt, LEVEL, type Native, type Place, type Shape, type Term } from './terms.js';
import type { Value } from './values.js';

export type Meaning =
  | { readonly kind: 'variable'; readonly index: number }
  /** `slot` counts the bindings before it. */
  | { readonly kind: 'bound'; readonly slot: number; readonly arity: number; readonly isValue: boolean; readonly definition?: Definition }
  /** The parameters of the instances on the way to it come before its own. */
  | { readonly kind: 'definition'; readonly definition: Definition }
  | { readonly kind: 'instance'; readonly arities: readonly number[]; readonly depth: number; readonly names: Names };

export type Names = ReadonlyMap<string, Meaning>;

/** The modules that share their constants and variables: those of the spec itself, or those of one instance. */
interface Family {
  readonly depth: number;
  readonly exports: Map<string, Names>;
  /** The numbers of an instance's variables. */
  readonly substituted: readonly number[];
  declare(declaration: Declaration): Meaning;
}

/** What is visible at one position. */
interface Scope {
  readonly module: Module;
  readonly names: Map<string, Meaning>;
  readonly outer: Scope | undefined;
  readonly family: Family;
  depth: number;
}

const CONNECTIVES: ReadonlyMap<string, Connective> = new Map([
  ['/\\', 'and'],
  ['\\/', 'or'],
  ['=>', 'implies'],
  ['UNCHANGED', 'unchanged'],
  ['[]', 'always'],
  ['<>', 'eventually'],
  ['~>', 'leadsTo'],
]);

const RADIXES: Readonly<Record<string, number>> = { b: 2, o: 8, h: 16 };

const zeros = (length: number): readonly number[] => Array.from({ length }, () => 0);
const within = (outer: Scope): Scope => ({ ...outer, names: new Map(), outer });
const lookUp = (name: string, scope: Scope | undefined): Meaning | undefined =>
  scope && (scope.names.get(name) ?? lookUp(name, scope.outer));
const placeOf = ({ from, to }: Expression | Token, { module }: Scope): Place => ({ module, from, to });
const wrong = (message: string, { from }: Expression | Token, { module }: Scope): Error => errorAt('parse', { module, from }, message);

function aritiesOf(meaning: Meaning): readonly number[] {
  if (meaning.kind === 'variable' || meaning.kind === 'bound') return zeros(meaning.kind === 'bound' ? meaning.arity : 0);
  return meaning.kind === 'instance' ? meaning.arities : meaning.definition.arities;
}

const nativesOf = (operators: Readonly<Record<string, Native>>): Names =>
  new Map(
    Object.entries(operators).map(([name, meaning]) => [
      name,
      { kind: 'definition', definition: { name, arities: meaning.arities, depth: 0, meaning } },
    ]),
  );

export class Resolver {
  readonly variables: string[] = [];
  readonly constants: Definition[] = [];
  /** Those of the spec's own family. TLC does not check the assumptions of an instance. */
  readonly assumptions: Term[] = [];
  /** The expressions that have a prime. */
  readonly primed: Term[] = [];
  /** The calls that name an instance, such as `A!Next`. */
  readonly qualifiedCalls: { definition: Definition }[] = [];
  readonly #modules: ReadonlyMap<string, Module>;
  readonly #atoms: Atoms;
  readonly #language = nativesOf(LANGUAGE);
  readonly #own: Family;
  /** All names of each module, as it was first resolved. */
  readonly #scopes = new Map<string, Scope>();
  /** Each instance has a copy of a definition. */
  readonly #copies = new Map<Written, Definition[]>();
  readonly #written = new Map<Definition, Written>();
  /** The first binding that each term uses. */
  readonly #firstSlots = new Map<Term, number>();
  /** The modules that are being resolved. */
  readonly #path: string[] = [];
  #allowsShadowing = false;
  #substitutedCount = 0;

  /** Throws ModelCheckError. */
  constructor(root: Module, modules: ReadonlyMap<string, Module>, atoms: Atoms) {
    this.#modules = modules;
    this.#atoms = atoms;
    this.#own = { depth: 0, exports: new Map(), substituted: [], declare: (declaration) => this.#declared(declaration) };
    this.#module(root, this.#own);
  }

  /** What a module defines, declares or imports. */
  namesOf(module: string): Names | undefined {
    return this.#scopes.get(module)?.names ?? this.#own.exports.get(module);
  }

  /** This definition, and its copies in instances. */
  copiesOf(definition: Definition): readonly Definition[] {
    const written = this.#written.get(definition);
    return (written && this.#copies.get(written)) ?? [definition];
  }

  /** Resolves definitions that quote the module `base`. They may bind a name that it defines later. */
  additions(module: Module, base: string): Names {
    const scope: Scope = { module, names: new Map(), outer: this.#scopes.get(base), family: this.#own, depth: 0 };
    this.#allowsShadowing = true;
    for (const unit of module.units) this.#unit(unit, scope, new Map());
    return scope.names;
  }

  /** A call of `target` that passes on the parameters of `definition`, as its body. */
  forwarding(definition: Pick<Definition, 'arities' | 'depth'>, target: Definition, place: Place): Term {
    const { arities } = definition;
    const depth = definition.depth + arities.length;
    const args = arities.map((_, at) => this.#term({ kind: 'bound', up: arities.length - 1 - at, isValue: false }, [], place, depth));
    return this.#term(
      { kind: 'call', definition: target, up: depth - target.depth, name: target.name, isForwarded: true },
      args,
      place,
      depth,
    );
  }

  #declared({ kind, name: { text }, arity }: Declaration): Meaning {
    if (kind === 'variable') return { kind, index: this.variables.push(text) - 1 };
    const definition = { name: text, arities: zeros(arity), depth: 0, meaning: undefined };
    this.constants.push(definition);
    return { kind: 'definition', definition };
  }

  /** The names that a module passes on to those that use it. */
  #import(name: Token, scope: Scope, family: Family): Names {
    const module = this.#modules.get(name.text);
    // Nothing can be substituted in a module without parameters, so all share its definitions.
    const owner = module !== undefined && this.#hasParameters(name.text, []) ? family : this.#own;
    if (this.#path.includes(name.text)) throw wrong(`the module ${name.text} uses itself`, name, scope);
    const known = owner.exports.get(name.text);
    if (known !== undefined) return known;
    if (module !== undefined) return this.#module(module, owner);
    const standard = STANDARD_MODULES.get(name.text);
    if (standard === undefined) {
      const message = `the embedded model checker lacks the module ${name.text}, and there is no ${name.text}.tla beside the spec`;
      throw errorAt('unsupported', placeOf(name, scope), message);
    }
    const inherited = standard.extended.flatMap((text) => [...this.#import({ ...name, text }, scope, owner)]);
    const names = new Map([...inherited, ...nativesOf(standard.operators)]);
    owner.exports.set(name.text, names);
    return names;
  }

  #hasParameters(name: string, path: readonly string[]): boolean {
    const { units = [] } = path.includes(name) ? {} : (this.#modules.get(name) ?? {});
    return units.some((unit) =>
      unit.kind === 'module' ? this.#hasParameters(unit.name.text, [...path, name]) : unit.kind === 'constant' || unit.kind === 'variable',
    );
  }

  #module(module: Module, family: Family): Names {
    const scope: Scope = { module, names: new Map(this.#language), outer: undefined, family, depth: family.depth };
    const exported = new Map<string, Meaning>();
    if (!this.#scopes.has(module.name)) this.#scopes.set(module.name, scope);
    this.#path.push(module.name);
    for (const unit of module.units) this.#unit(unit, scope, exported);
    this.#checkRecursive(module.units, scope);
    this.#path.pop();
    family.exports.set(module.name, exported);
    return exported;
  }

  #unit(unit: Unit, scope: Scope, exported: Map<string, Meaning>): void {
    if (!('name' in unit)) {
      const term = this.#expression(unit.body, scope);
      if (unit.kind === 'assumption' && scope.family === this.#own) this.assumptions.push(term);
      return;
    }
    for (const [name, meaning] of this.#introduced(unit, scope)) {
      // TLC only warns of a name that two modules define, and keeps the first.
      const kept = scope.names.get(name) ?? meaning;
      scope.names.set(name, kept);
      if (!('isLocal' in unit && unit.isLocal)) exported.set(name, kept);
      // Its RECURSIVE has exported it.
      else if (unit.kind === 'operator') exported.delete(name);
    }
  }

  #introduced(unit: Declaration | Written | Instance, scope: Scope): Iterable<readonly [string, Meaning]> {
    if (unit.kind === 'instance') return this.#instance(unit, scope);
    const name = sameName(unit.name.text);
    if ('body' in unit) return [[name, this.#definition(unit, scope)]];
    if (unit.kind === 'module') return this.#import(unit.name, scope, scope.family);
    if (unit.kind === 'variable' && scope.names.get(name)?.kind === 'variable') return [];
    this.#checkNew(unit.name, scope);
    if (unit.kind !== 'recursive') return [[name, scope.family.declare(unit)]];
    return [[name, { kind: 'definition', definition: { name, arities: zeros(unit.arity), depth: scope.depth, meaning: undefined } }]];
  }

  #checkNew(name: Token, scope: Scope): void {
    if (!this.#allowsShadowing && lookUp(sameName(name.text), scope) !== undefined)
      throw wrong(`${name.text} is defined twice; rename or remove one of the two`, name, scope);
  }

  #checkRecursive(units: readonly Unit[], scope: Scope): void {
    for (const unit of units) {
      const meaning = unit.kind === 'recursive' ? scope.names.get(sameName(unit.name.text)) : undefined;
      if (unit.kind === 'recursive' && meaning?.kind === 'definition' && meaning.definition.meaning === undefined)
        throw wrong(`${unit.name.text} is never defined`, unit.name, scope);
    }
  }

  #bind(name: Token, scope: Scope, arity: number, isValue: boolean): void {
    this.#checkNew(name, scope);
    scope.names.set(sameName(name.text), { kind: 'bound', slot: scope.depth++, arity, isValue });
  }

  #withParameters(parameters: readonly Declaration[], outer: Scope): Scope {
    const scope = within(outer);
    for (const { name, arity } of parameters) this.#bind(name, scope, arity, false);
    return scope;
  }

  /** With `isBound`, it gets a binding that keeps its value. */
  #definition(written: Written, scope: Scope, isBound = false): Meaning {
    const name = sameName(written.name.text);
    const earlier = scope.names.get(name);
    const announced = earlier?.kind === 'definition' && !this.constants.includes(earlier.definition) ? earlier.definition : undefined;
    const isAnnounced =
      announced !== undefined && announced.meaning === undefined && announced.arities.length === written.parameters.length;
    if (!isAnnounced) this.#checkNew(written.name, scope);
    const slot = isBound && !isAnnounced ? scope.depth++ : undefined;
    const arities = written.parameters.map(({ arity }) => arity);
    const definition = isAnnounced ? announced : { name, arities, depth: scope.depth, meaning: undefined };
    const meaning: Meaning =
      slot === undefined ? { kind: 'definition', definition } : { kind: 'bound', slot, arity: 0, isValue: false, definition };
    if (written.kind === 'function') scope.names.set(name, meaning);
    const inner = this.#withParameters(written.parameters, { ...scope, depth: definition.depth });
    definition.meaning =
      written.kind === 'function' ? this.#binder('function', written.body, inner, true) : this.#expression(written.body, inner);
    this.#written.set(definition, written);
    this.#copies.set(written, [...(this.#copies.get(written) ?? []), definition]);
    return meaning;
  }

  #instance(instance: Instance, outer: Scope): Iterable<readonly [string, Meaning]> {
    const scope = this.#withParameters(instance.parameters, outer);
    const unused = new Map(instance.substitutions.map((pair) => [sameName(pair[0].text), pair]));
    const parameters = new Set<Meaning>();
    const substituted: number[] = [];
    const bodyFor = (kind: Declaration['kind'], expression: Expression): Term => {
      const term = this.#expression(expression, scope);
      if (kind !== 'variable') return term;
      substituted.push(this.#substitutedCount);
      return this.#term({ kind: 'substituted', index: this.#substitutedCount++ }, [term], term.place, scope.depth);
    };
    const declare = ({ kind, name: declared, arity }: Declaration): Meaning => {
      const name = sameName(declared.text);
      const { module: token } = instance;
      const [, given] = unused.get(name) ?? [];
      unused.delete(name);
      if (given === undefined && lookUp(name, scope) === undefined)
        throw wrong(`${token.text} has the parameter ${name}, which is not defined here; add WITH ${name} <- ...`, token, scope);
      const expression = given ?? { form: 'name', token: { ...token, text: name }, from: token.from, to: token.to, parts: [] };
      const definition =
        arity > 0
          ? this.#operator(expression, arity, scope)
          : { name, arities: [], depth: scope.depth, meaning: bodyFor(kind, expression) };
      const meaning: Meaning = { kind: 'definition', definition };
      parameters.add(meaning);
      return meaning;
    };
    const all = this.#import(instance.module, scope, { depth: scope.depth, exports: new Map(), substituted, declare });
    for (const [name] of unused.values()) throw wrong(`${instance.module.text} has no constant or variable ${name.text}`, name, scope);
    const names = new Map([...all].filter(([, meaning]) => !parameters.has(meaning)));
    if (instance.name === undefined) return parameters.size === 0 ? names : this.#aliases(names, placeOf(instance.module, scope));
    this.#checkNew(instance.name, outer);
    return [[instance.name.text, { kind: 'instance', arities: instance.parameters.map(({ arity }) => arity), depth: outer.depth, names }]];
  }

  /** In TLC, replacing a definition that comes from an instance does not change what the instance itself uses. */
  #aliases(names: Names, place: Place): Iterable<readonly [string, Meaning]> {
    return [...names].map(([name, meaning]) => {
      const written = meaning.kind === 'definition' ? this.#written.get(meaning.definition) : undefined;
      if (meaning.kind !== 'definition' || written === undefined) return [name, meaning];
      const { definition } = meaning;
      return [name, { kind: 'definition', definition: { ...definition, meaning: this.forwarding(definition, definition, place) } }];
    });
  }

  #term(shape: Shape, parts: readonly Term[], place: Place, depth: number): Term {
    let first = Infinity;
    if (shape.kind === 'bound') first = depth - 1 - shape.up;
    // A definition may use every binding around it.
    else if ('up' in shape && depth > shape.up) first = 0;
    const inner = shape.kind === 'let' ? shape.definitions.flatMap((definition) => bodyOf(definition) ?? []) : [];
    for (const part of [...parts, ...inner]) first = Math.min(first, this.#firstSlots.get(part) ?? 0);
    const term = { ...shape, parts, place, isClosed: first >= depth } as Term;
    this.#firstSlots.set(term, first);
    return term;
  }

  #expression(expression: Expression, scope: Scope): Term {
    const { form, token, parts } = expression;
    const term = (shape: Shape, written: readonly Expression[] = parts): Term =>
      this.#term(
        shape,
        written.map((part) => this.#expression(part, scope)),
        placeOf(expression, scope),
        scope.depth,
      );
    switch (form) {
      case 'literal':
        return term({ kind: 'value', value: token.text === 'OTHER' ? true : this.#literal(token, scope) });
      case 'label':
        return term({ kind: 'value', value: this.#atoms.string(token.text) });
      case 'parentheses':
        return this.#expression(partOf(expression, 0), scope);
      case 'list':
        return term({ kind: sameName(token.text) === '/\\' ? 'and' : 'or' });
      case 'name':
      case 'infix':
      case 'prefix':
      case 'postfix':
        return this.#application(expression, scope);
      case 'prime': {
        const primed = term({ kind: form });
        this.primed.push(partOf(primed, 0));
        return primed;
      }
      case 'if':
      case 'case':
      case 'set':
      case 'tuple':
      case 'product':
      case 'functions':
      case 'apply':
      case 'except':
        return term({ kind: form });
      case 'step':
        return term({ kind: token.text === '[' ? 'box' : 'angle' });
      case 'fairness':
        return term({ kind: token.text.startsWith('W') ? 'weak' : 'strong', substituted: scope.family.substituted });
      case 'record':
      case 'records': {
        const labels = parts.filter((_, at) => at % 2 === 0).map((label) => label.token);
        const repeated = labels.find(({ text }, at) => labels.findIndex((other) => other.text === text) < at);
        if (repeated !== undefined) throw wrong(`the field ${repeated.text} is given twice; remove one of the two`, repeated, scope);
        const values = parts.filter((_, at) => at % 2 === 1);
        return term({ kind: form, fields: labels.map(({ text }) => this.#atoms.string(text)) }, values);
      }
      case 'update': {
        const inner = within(scope);
        inner.names.set('@', { kind: 'bound', slot: inner.depth++, arity: 0, isValue: true });
        const resolved = parts.map((part, at) => this.#expression(part, at === parts.length - 1 ? inner : scope));
        return this.#term({ kind: form }, resolved, placeOf(expression, scope), scope.depth);
      }
      case 'let':
        return this.#let(expression, scope);
      case 'quantifier':
        return this.#binder(sameName(token.text).startsWith('\\A') ? 'forall' : 'exists', expression, scope);
      case 'choose':
      case 'filter':
      case 'image':
      case 'function':
        return this.#binder(form, expression, scope);
      case 'subexpression':
        return term({ kind: 'refused', what: 'names of subexpressions', level: LEVEL.constant }, []);
      case 'lambda':
        throw wrong('LAMBDA may only be the argument for a parameter that is an operator', token, scope);
    }
  }

  #literal(token: Token, scope: Scope): Value {
    const { text } = token;
    if (text.startsWith('"')) return this.#atoms.string(unquoted(text));
    const number = text.startsWith('\\') ? Number.parseInt(text.slice(2), RADIXES[text.charAt(1).toLowerCase()]) : Number(text);
    if (text.includes('.') || number > INTEGER_MAX)
      throw wrong(`TLC has no number ${text}; use integers up to ${INTEGER_MAX}`, token, scope);
    return number;
  }

  #let(expression: Expression, outer: Scope): Term {
    const { units = [] } = expression;
    const scope = within(outer);
    const definitions: Definition[] = [];
    for (const unit of units) {
      if (!('parameters' in unit && 'body' in unit)) {
        this.#unit(unit, scope, new Map());
        continue;
      }
      const meaning = this.#definition(unit, scope, unit.parameters.length === 0);
      scope.names.set(sameName(unit.name.text), meaning);
      if (meaning.kind === 'bound' && meaning.definition !== undefined) definitions.push(meaning.definition);
    }
    this.#checkRecursive(units, scope);
    return this.#term(
      { kind: 'let', definitions },
      [this.#expression(partOf(expression, 0), scope)],
      placeOf(expression, outer),
      outer.depth,
    );
  }

  #binder(kind: Extract<Shape, { readonly widths: unknown }>['kind'], expression: Expression, outer: Scope, isLazy = false): Term {
    const { token, bounds = [] } = expression;
    const scope = within(outer);
    const sets: Term[] = [];
    const widths: number[] = [];
    for (const { names, isTuple, set } of bounds) {
      const term = set && this.#expression(set, outer);
      for (const name of names) this.#bind(name, scope, 0, true);
      for (const width of isTuple ? [names.length] : zeros(names.length)) {
        if (term !== undefined) sets.push(term);
        widths.push(width);
      }
    }
    const body = this.#expression(partOf(expression, 0), scope);
    const place = placeOf(expression, outer);
    if (sets.length === widths.length) return this.#term({ kind, widths, isLazy }, [...sets, body], place, outer.depth);
    const isTemporal = token.text === '\\AA' || token.text === '\\EE';
    const what = isTemporal ? `no model checker evaluates ${token.text}` : `${token.text} has no set to take its values from`;
    return this.#term({ kind: 'invalid', what, level: isTemporal ? LEVEL.temporal : LEVEL.constant }, [body], place, outer.depth);
  }

  /** Undefined for a name that selects a part of a definition. The arities and arguments begin with those of the instances on the way. */
  #named(expression: Expression, scope: Scope) {
    const args: Expression[] = [];
    const arities: number[] = [];
    const path = [...(expression.path ?? []), expression];
    let meaning: Meaning | undefined;
    let depth: number | undefined;
    for (const { form, token, parts } of path) {
      if (meaning !== undefined && meaning.kind !== 'instance') return undefined;
      const name = form === 'prefix' && token.text === '-' ? NEGATIVE : sameName(token.text);
      meaning = meaning === undefined ? lookUp(name, scope) : meaning.names.get(name);
      if (meaning === undefined) {
        const [module] = [...STANDARD_MODULES].find(([, { operators }]) => Object.hasOwn(operators, name)) ?? [];
        throw wrong(
          `${token.text} is not defined; ${module === undefined ? 'define it before its first use' : `add ${module} to EXTENDS`}`,
          token,
          scope,
        );
      }
      // What an instance takes from a module without parameters does not lie behind the instance's own.
      const ownDepth = meaning.kind === 'instance' ? meaning.depth : meaning.kind === 'definition' ? meaning.definition.depth : 0;
      if (depth === undefined || depth + arities.length !== ownDepth) {
        args.length = 0;
        arities.length = 0;
        depth = ownDepth;
      }
      args.push(...parts);
      arities.push(...aritiesOf(meaning));
    }
    if (meaning === undefined || meaning.kind === 'instance')
      throw wrong(`${expression.token.text} is an instance; name one of its definitions with !`, expression, scope);
    return { meaning, args, arities, depth: depth ?? 0, name: path.map(({ token }) => token.text).join('!') };
  }

  /** @param passed the last arguments, if an operator is passed and not applied */
  #application(expression: Expression, scope: Scope, passed: readonly Term[] = []): Term {
    const { token, parts } = expression;
    const term = (shape: Shape, args: readonly Term[]): Term => this.#term(shape, args, placeOf(expression, scope), scope.depth);
    const operands = (): readonly Term[] => [...parts.map((part) => this.#expression(part, scope)), ...passed];
    const connective = CONNECTIVES.get(sameName(token.text));
    if (connective !== undefined) return term({ kind: connective }, operands());
    if (token.text === 'ENABLED') return term({ kind: 'enabled', substituted: scope.family.substituted }, operands());
    if (token.text === '-+->') return term({ kind: 'invalid', what: 'no model checker evaluates -+->', level: LEVEL.temporal }, operands());
    const named = this.#named(expression, scope);
    if (named === undefined) return term({ kind: 'refused', what: 'names of subexpressions', level: LEVEL.constant }, []);
    const { meaning, args, arities, depth, name } = named;
    const count = args.length + passed.length;
    if (arities.length !== count) throw wrong(`${name} takes ${arities.length} arguments, not ${count}`, token, scope);
    const terms = args.map((arg, at) => {
      const arity = arities[at] ?? 0;
      if (arity === 0) return this.#expression(arg, scope);
      const definition = this.#operator(arg, arity, scope);
      return this.#term({ kind: 'operator', definition, up: 0, name: arg.token.text }, [], placeOf(arg, scope), scope.depth);
    });
    if (meaning.kind === 'variable') return term(meaning, []);
    if (meaning.kind === 'definition') {
      const call = term({ kind: 'call', definition: meaning.definition, up: scope.depth - depth, name }, [...terms, ...passed]);
      if (call.kind === 'call' && expression.path?.length) this.qualifiedCalls.push(call);
      return call;
    }
    const { slot, isValue, definition } = meaning;
    return term({ kind: 'bound', up: scope.depth - 1 - slot, isValue, ...(definition && { definition }) }, [...terms, ...passed]);
  }

  /** A `LAMBDA`, or the name of an operator, as a definition at this position. */
  #operator(expression: Expression, arity: number, outer: Scope): Definition {
    const { form, token, bounds = [] } = expression;
    const names = bounds.flatMap((bound) => bound.names);
    if (form === 'lambda' ? names.length !== arity : form !== 'name')
      throw wrong(`this argument must be an operator that takes ${arity} arguments`, token, outer);
    const scope = within(outer);
    for (const name of names) this.#bind(name, scope, 0, false);
    scope.depth = outer.depth + arity;
    const passed = zeros(arity).map((_, at) =>
      this.#term({ kind: 'bound', up: arity - 1 - at, isValue: false }, [], placeOf(expression, scope), scope.depth),
    );
    const meaning = form === 'lambda' ? this.#expression(partOf(expression, 0), scope) : this.#application(expression, scope, passed);
    return { name: token.text, arities: zeros(arity), depth: outer.depth, meaning };
  }
}
