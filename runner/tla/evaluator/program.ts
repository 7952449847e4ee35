/** A spec with its configuration applied, ready to be evaluated. */
import type { Model } from '../../../src/core/tla.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { parseModule } from '../model-checkers/tla/parser.js';
import { type Module, partOf } from '../model-checkers/tla/syntax.js';
import { parseConfig, type TlaConfig } from '../model-checkers/tla-config.js';
import { Atoms } from './atoms.js';
import { type Assignment, assignmentsOf } from './constants.js';
import { Expressions } from './expressions.js';
import { type Bindings, Machine, NO_BINDINGS, type Solver, type State } from './machine.js';
import { readModules } from './module-order.js';
import { type Names, Resolver } from './resolver.js';
import { HOLDS, Solvers } from './solver.js';
import { bodyOf, type Definition, errorAt, LEVEL, Levels, originalOf, reachedFrom, sourceOf, type Term } from './terms.js';

/** A conjunct of a temporal formula, and the name of the innermost definition that has it. */
export interface Conjunct {
  readonly name: string;
  readonly term: Term;
}

export interface Behaviour {
  /** The conjuncts of the initial predicate. */
  readonly initial: readonly Term[];
  readonly next: Term;
  /** The other conjuncts of a specification, such as fairness. */
  readonly temporal: readonly Term[];
}

const LEVEL_NAMES = ['constants', 'one state', 'one step'];

export class Program {
  readonly model: Model;
  readonly config: TlaConfig;
  readonly atoms = new Atoms();
  readonly levels = new Levels();
  readonly machine: Machine;
  readonly expressions: Expressions;
  /** For actions. */
  readonly steps: Solvers;
  readonly #starts: Solvers;
  readonly #resolver: Resolver;
  readonly #root: Module;

  /** Throws ModelCheckError. */
  constructor(model: Model) {
    this.model = model;
    this.config = parseConfig(model.config, model.configName);
    const assignments = assignmentsOf(this.config, model.configName, this.atoms);
    const modules = readModules(model, this.atoms);
    this.#root = modules.get(model.module) ?? parseModule(model.module, model.source);
    this.#resolver = new Resolver(this.#root, modules, this.atoms);
    for (const assignment of assignments) this.#apply(assignment);
    const missing = this.#resolver.constants.find(({ meaning }) => meaning === undefined);
    if (missing !== undefined) throw this.#wrong(`the constant ${missing.name} has no value; add CONSTANT ${missing.name} = ...`);
    for (const term of this.#resolver.primed)
      if (this.levels.of(term) > LEVEL.state) throw errorAt('parse', term.place, 'an expression with a prime cannot get a second one');
    this.machine = new Machine(this.#resolver.variables);
    this.expressions = new Expressions(this.machine, this.atoms, this.levels, (term) => this.steps.of(term));
    this.steps = new Solvers(this.machine, this.expressions, true);
    this.#starts = new Solvers(this.machine, this.expressions, false);
  }

  /** Undefined if the module has no operator with this name, which may be that of an instance, such as `A!Add`. */
  definition(name: string, names = this.#resolver.namesOf(this.model.module)): Definition | undefined {
    const [first = '', ...rest] = name.split('!');
    const meaning = names?.get(first);
    if (rest.length > 0) return meaning?.kind === 'instance' ? this.definition(rest.join('!'), meaning.names) : undefined;
    return meaning?.kind === 'definition' ? meaning.definition : undefined;
  }

  /** The body of a definition that the configuration names. Throws ModelCheckError, as it does if the evaluator lacks a part of it. */
  formula(name: string, levelMax: number, names?: Names): Term {
    const definition = this.definition(name, names);
    const body = definition?.arities.length === 0 ? bodyOf(originalOf(definition)) : undefined;
    if (body === undefined) {
      const isPlusCal = /--(?:fair\s+)?algorithm\b/.test(this.model.source) && this.machine.variables.length === 0;
      const remedy = isPlusCal ? '; translate its PlusCal algorithm to TLA+ first' : '';
      throw this.#wrong(`the module has no definition ${name} without parameters${remedy}`);
    }
    if (this.levels.of(body) > levelMax) throw this.#wrong(`${name} must be a formula about ${LEVEL_NAMES[levelMax]}`);
    if (levelMax < LEVEL.temporal) refuseLacking([body]);
    return body;
  }

  /** Resolves further definitions, which may use all that the module has. */
  additions(definitions: readonly string[]): Names {
    const { module } = this.model;
    return this.#resolver.additions(parseModule(module, ['---- MODULE Additions ----', ...definitions, '===='].join('\n')), module);
  }

  /** Divides a formula at `/\`, also inside of its temporal definitions. */
  conjunctsOf(term: Term, name: string): readonly Conjunct[] {
    if (term.kind === 'and') return term.parts.flatMap((part) => this.conjunctsOf(part, name));
    const body = term.kind === 'call' && term.parts.length === 0 ? bodyOf(term.definition) : undefined;
    if (term.kind !== 'call' || body === undefined) return [{ name, term }];
    return this.levels.of(term) === LEVEL.temporal ? this.conjunctsOf(body, term.name) : [{ name: term.name, term }];
  }

  /** Throws ModelCheckError. */
  behaviour(): Behaviour {
    const { specification, init, next } = this.config;
    if (specification === undefined && init !== undefined && next !== undefined)
      return { initial: [this.formula(init, LEVEL.state)], next: this.formula(next, LEVEL.action), temporal: [] };
    if (specification === undefined || (init ?? next) !== undefined) throw this.#wrong('it needs either SPECIFICATION, or INIT and NEXT');
    const terms = this.conjunctsOf(this.formula(specification, LEVEL.temporal), specification).map(({ term }) => term);
    const initial = terms.filter((term) => this.levels.of(term) <= LEVEL.state);
    const [step, second] = terms.filter((term) => term.kind === 'always' && partOf(term, 0).kind === 'box');
    if (initial.length === 0 || step === undefined || second !== undefined || terms.some((term) => this.levels.of(term) === LEVEL.action))
      throw this.#wrong(`SPECIFICATION ${specification} must have the form Init /\\ [][Next]_vars, with or without fairness`);
    const action = partOf(partOf(step, 0), 0);
    refuseLacking([...initial, action]);
    return { initial, next: action, temporal: terms.filter((term) => term !== step && !initial.includes(term)) };
  }

  /** Throws ModelCheckError for one that is false. */
  checkAssumptions(): void {
    const { assumptions } = this.#resolver;
    refuseLacking(assumptions);
    for (const term of assumptions) {
      if (this.levels.of(term) > LEVEL.constant)
        throw errorAt('parse', term.place, 'an assumption may use only constants; make it an invariant');
      if (!this.evaluating(() => this.expressions.condition(term)(NO_BINDINGS)))
        throw errorAt('evaluation', term.place, `the assumption ${sourceOf(term.place)} is false with ${this.model.configName}`);
    }
  }

  /** Calls `visit` with each first state, until it returns true. States may repeat. */
  eachInitial({ initial }: Behaviour, visit: (state: State) => boolean): boolean {
    const { machine } = this;
    machine.begin();
    return this.#starts.all(initial, HOLDS)(NO_BINDINGS, () => visit(machine.assigned(partOf({ parts: initial }, 0))));
  }

  /** The same for the states after this one. `formula` is the place of an error if the action leaves a variable without a value. */
  eachNext(state: State, action: Solver, formula: Term, visit: (next: State) => boolean, bindings: Bindings = NO_BINDINGS): boolean {
    const { machine } = this;
    machine.begin(state);
    return action(bindings, () => visit(machine.assigned(formula)));
  }

  /** Turns an error of the evaluation into a ModelCheckError with its place. */
  evaluating<Result>(work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      throw this.machine.located(error);
    }
  }

  #wrong(message: string): ModelCheckError {
    return new ModelCheckError('config', `${this.model.configName}: ${message}`);
  }

  #apply(assignment: Assignment): void {
    const { name, module = this.model.module } = assignment;
    const replaced = this.definition(name, this.#resolver.namesOf(module) ?? new Map());
    // TLC ignores a value for an unknown name, which declares a model value.
    if (replaced === undefined && 'value' in assignment && assignment.module === undefined) return;
    if (replaced === undefined) throw this.#wrong(`${module} has no constant or definition ${name} to replace`);
    for (const copy of this.#resolver.copiesOf(replaced)) {
      // In TLC, `Instance!Name` still means the definition as it is written, so its replacement can build on that.
      const written = { ...copy };
      if (assignment.module === undefined)
        for (const call of this.#resolver.qualifiedCalls) if (call.definition === copy) call.definition = written;
      const place = bodyOf(copy)?.place ?? { module: this.#root, from: 0, to: 0 };
      if ('value' in assignment) {
        copy.meaning = { kind: 'value', value: assignment.value, parts: [], place, isClosed: true };
        continue;
      }
      const other = this.definition(assignment.other);
      if (other === undefined) throw this.#wrong(`${name} is replaced by ${assignment.other}, which ${this.model.module} does not define`);
      if (other === copy || other.arities.length !== copy.arities.length)
        throw this.#wrong(`${name} needs to be replaced by another definition with ${copy.arities.length} parameters`);
      copy.meaning = this.#resolver.forwarding(copy, other, bodyOf(other)?.place ?? place);
    }
  }
}

/** Throws ModelCheckError if evaluating these terms may need something that only TLC has. */
export function refuseLacking(terms: readonly Term[]): void {
  for (const term of reachedFrom(terms)) {
    const meaning = term.kind === 'call' ? term.definition.meaning : undefined;
    const isLacking = meaning !== undefined && 'compute' in meaning && meaning.compute === undefined;
    const what = term.kind === 'refused' ? term.what : term.kind === 'call' && isLacking ? term.name : undefined;
    if (what !== undefined) throw errorAt('unsupported', term.place, `the embedded model checker lacks ${what}`);
  }
}
