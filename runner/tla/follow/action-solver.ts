/**
 * Enumerates the steps of `Next` that take one action with the logged arguments. The action gets its arguments from the quantifiers of `Next`,
 * so it is evaluated only where `Next` does that. The disjuncts that cannot lead to it are left out.
 */
import { isObject } from '../../../src/core/values.js';
import { setOf } from '../evaluator/collections.js';
import { Bindings, type Code, NO_BINDINGS, type Solver, type Then } from '../evaluator/machine.js';
import type { Program } from '../evaluator/program.js';
import { type Compile, conjunctsOf, FAILS, HOLDS } from '../evaluator/solver.js';
import { bodyOf, type Definition, type Term, type TermOf, usedBy } from '../evaluator/terms.js';
import { EvaluationError, type SetValue, type Value } from '../evaluator/values.js';
import { partOf } from '../model-checkers/tla/syntax.js';
import type { SpecValues } from './spec-values.js';

/** One try of a logged step. */
export interface Attempt {
  readonly args: readonly unknown[];
  /** Is told of each conjunct of the action before it is evaluated, with the number of those before it, and without one when they all hold. */
  reach(conjunct?: Term, position?: number): void;
}

export class ActionSolver {
  readonly #program: Program;
  readonly #values: SpecValues;
  readonly #action: Definition;
  readonly #next: Term;
  /** The terms that lead to a call of the action. */
  readonly #leading = new Set<Term>();
  readonly #conjuncts: readonly Term[];
  readonly #body: Solver;
  readonly #ways: Solver;
  /** False if `Next` never calls the action, or also does so elsewhere, as under `\A`. */
  readonly #isComplete: boolean;
  #attempt: Attempt = { args: [], reach: () => undefined };

  constructor(program: Program, values: SpecValues, action: Definition, next: Term) {
    this.#program = program;
    this.#values = values;
    this.#action = action;
    this.#next = next;
    this.#findLeading();
    const body = bodyOf(action);
    const reported: Solver = (_, then) => {
      this.#attempt.reach();
      return then();
    };
    this.#conjuncts = body === undefined ? [] : reportedIn(body);
    this.#body = body === undefined ? FAILS : this.#reporting(body, reported);
    this.#ways = this.#way(next, HOLDS);
    this.#isComplete = this.#leading.has(next) && [...this.#leading].every((term) => this.#isPassable(term));
  }

  /** As a `Solver` does. */
  solve(attempt: Attempt, then: Then): boolean {
    this.#attempt = attempt;
    if (this.#ways(NO_BINDINGS, then)) return true;
    const isExact = !this.#leading.has(this.#next) || !attempt.args.some(isObject);
    return !this.#isComplete && isExact && this.solveDirectly(attempt, () => this.#program.steps.of(this.#next)(NO_BINDINGS, then));
  }

  /** Without `Next`, and with the logged arguments themselves. Finds nothing unless all are logged. */
  solveDirectly(attempt: Attempt, then: Then): boolean {
    this.#attempt = attempt;
    const { arities, depth } = this.#action;
    if (depth > 0 || attempt.args.length !== arities.length) return false;
    return this.#body(
      attempt.args.reduce((outer: Bindings, arg) => new Bindings(this.#values.exact(arg), outer), NO_BINDINGS),
      then,
    );
  }

  #isCall(term: Term): term is TermOf<'call'> {
    return term.kind === 'call' && term.definition === this.#action;
  }

  #findLeading(): void {
    const users = new Map<Term, Term[]>([[this.#next, []]]);
    // The loops also visit what they add. `ENABLED` takes no step.
    for (const term of users.keys()) {
      if (this.#isCall(term)) this.#leading.add(term);
      else if (term.kind !== 'enabled') for (const used of usedBy(term)) users.set(used, [...(users.get(used) ?? []), term]);
    }
    for (const term of this.#leading) for (const user of users.get(term) ?? []) this.#leading.add(user);
  }

  #isPassable(term: Term): boolean {
    if (term.kind === 'call') return term.definition === this.#action || !term.parts.some((part) => this.#leading.has(part));
    return ['or', 'and', 'exists', 'if', 'case', 'let'].includes(term.kind);
  }

  readonly #way: Compile = (term, rest) => {
    const { steps, expressions } = this.#program;
    if (!this.#leading.has(term)) return FAILS;
    if (this.#isCall(term)) {
      const enter = expressions.entry(term);
      // The parameters of an instance come first.
      const args = term.parts
        .slice(term.parts.length - this.#action.arities.length)
        .map((arg) => (arg.kind === 'operator' ? undefined : expressions.value(arg)));
      const fits = (bindings: Bindings): boolean =>
        this.#attempt.args.every((logged, at) => args[at] === undefined || this.#values.fits(args[at](bindings), logged));
      return (bindings, then) => fits(bindings) && this.#body(enter(bindings), () => rest(bindings, then));
    }
    if (term.kind === 'exists')
      return steps.exists(expressions.choices(term, this.#narrowed(term)), this.#way(partOf(term, -1), HOLDS), rest);
    if (term.kind !== 'and') return steps.branching(term, rest, this.#way) ?? FAILS;
    const conjuncts = conjunctsOf(term);
    const ways = conjuncts.flatMap((conjunct, at) =>
      this.#leading.has(conjunct) ? steps.all(conjuncts.slice(0, at), this.#way(conjunct, steps.later(conjuncts.slice(at + 1), rest))) : [],
    );
    return (bindings, then) => ways.some((way) => way(bindings, then));
  };

  /** The body of the action, which tells the attempt how far it gets. */
  readonly #reporting: Compile = (term, rest) => {
    const { steps } = this.#program;
    const reported = (conjunct: Term, solver: Solver): Solver => {
      const position = this.#conjuncts.indexOf(conjunct);
      return (bindings, then) => {
        this.#attempt.reach(conjunct, position);
        return solver(bindings, then);
      };
    };
    if (term.kind === 'and')
      return conjunctsOf(term).reduceRight((later, conjunct, at) => {
        const solver = this.#reporting(conjunct, later);
        return at === 0 ? solver : reported(conjunct, steps.unlessComplete(conjunct, solver, later));
      }, rest);
    const isOpened = term.kind === 'exists' || term.kind === 'let' || term.kind === 'if';
    return reported(term, (isOpened ? steps.branching(term, rest, this.#reporting) : undefined) ?? steps.of(term, rest));
  };

  /** `Nat` cannot be enumerated, and `1..1000000` takes long. If the name is an argument of the action, only the logged value is tried. */
  #narrowed(term: TermOf<'exists'>): readonly Code<SetValue>[] {
    return term.widths.map((width, nth) => {
      const set = this.#program.expressions.set(partOf(term, nth));
      const [position = -1, other] = new Set(this.#positionsOf(partOf(term, -1), namesOf(term.widths.slice(nth + 1)), []));
      if (width > 0 || position < 0 || other !== undefined) return set;
      return (bindings) => {
        const whole = set(bindings);
        const { args } = this.#attempt;
        const logged = args[position];
        if (whole.lazy === undefined || position >= args.length || (isObject(logged) && whole.isEnumerable)) return whole;
        const members = this.#values.readingsOf(logged).filter((value) => isMember(value, whole));
        // An object may be only a part of a member.
        return members.length === 0 && isObject(logged) ? whole : setOf(members);
      };
    });
  }

  /** For each call of the action in a formula, which of its arguments the binding at `up` is, or -1. */
  #positionsOf(term: Term, up: number, path: readonly Definition[]): readonly number[] {
    if (!this.#leading.has(term)) return [];
    if (term.kind === 'exists') return this.#positionsOf(partOf(term, -1), up + namesOf(term.widths), path);
    if (term.kind === 'let') return this.#positionsOf(partOf(term, 0), up + term.definitions.length, path);
    if (term.kind !== 'call') return this.#isPassable(term) ? term.parts.flatMap((part) => this.#positionsOf(part, up, path)) : [-1];
    const { parts, definition } = term;
    const at = parts.findIndex((part) => part.kind === 'bound' && part.up === up);
    const body = bodyOf(definition);
    if (at < 0 || body === undefined || path.includes(definition)) return [-1];
    if (definition === this.#action) return [at - (parts.length - definition.arities.length)];
    return this.#positionsOf(body, parts.length - 1 - at, [...path, definition]);
  }
}

/** The parts of an action that a rejection may name, in the order of its text. */
function reportedIn(term: Term): readonly Term[] {
  if (term.kind === 'and') return term.parts.flatMap(reportedIn);
  if (term.kind === 'exists' || term.kind === 'let') return [term, ...reportedIn(partOf(term, -1))];
  return term.kind === 'if' ? [term, ...term.parts.slice(1).flatMap(reportedIn)] : [term];
}

const namesOf = (widths: readonly number[]): number => widths.reduce((sum, width) => sum + Math.max(width, 1), 0);

/** A logged string may be tried against a set of numbers. */
function isMember(value: Value, set: SetValue): boolean {
  try {
    return set.has(value);
  } catch (error) {
    if (error instanceof EvaluationError) return false;
    throw error;
  }
}
