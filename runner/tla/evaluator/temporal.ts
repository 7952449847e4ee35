/** Turns a temporal formula into `[]`, `<>`, `/\` and `\/` over conditions, each of which is true or false for one step. */
import { partOf } from '../model-checkers/tla/syntax.js';
import { type Bindings, type Code, NO_BINDINGS, Thunk } from './machine.js';
import type { Program } from './program.js';
import { HOLDS } from './solver.js';
import { bodyOf, errorAt, LEVEL, sourceOf, type Term, type TermOf } from './terms.js';

export type Formula =
  | { readonly kind: 'condition'; readonly index: number; readonly isTrue: boolean }
  | { readonly kind: 'and' | 'or' | 'always' | 'eventually'; readonly parts: readonly Formula[] };

const DUALS = { and: 'or', or: 'and', always: 'eventually', eventually: 'always' } as const;

export const not = (formula: Formula): Formula =>
  formula.kind === 'condition' ? { ...formula, isTrue: !formula.isTrue } : { kind: DUALS[formula.kind], parts: formula.parts.map(not) };

const of = (kind: keyof typeof DUALS, ...parts: Formula[]): Formula => ({ kind, parts });
const infinitelyOften = (formula: Formula): Formula => of('always', of('eventually', formula));

/** The operands of nested conjunctions or disjunctions. */
export const operandsOf = (kind: 'and' | 'or', formula: Formula): readonly Formula[] =>
  formula.kind === kind ? formula.parts.flatMap((part) => operandsOf(kind, part)) : [formula];

export class TemporalReader {
  /** As thunks, so that one about a state is evaluated once for all steps from it. */
  readonly conditions: Thunk[] = [];
  readonly #program: Program;

  constructor(program: Program) {
    this.#program = program;
  }

  /** Throws ModelCheckError, and what evaluating the sets of its quantifiers throws. */
  read(term: Term, bindings: Bindings = NO_BINDINGS): Formula {
    const { expressions, levels } = this.#program;
    const part = (at: number): Formula => this.read(partOf(term, at), bindings);
    const formula = this.#mayBeTemporal(term, bindings) ? this.#temporal(term, bindings, part) : undefined;
    if (formula !== undefined) return formula;
    if (levels.of(term) === LEVEL.temporal)
      throw errorAt('unsupported', term.place, `the embedded model checker lacks temporal formulas of the form ${sourceOf(term.place)}`);
    return this.#condition(term, expressions.condition(term), bindings);
  }

  /** The level of a term does not include that of the arguments which it uses. */
  #mayBeTemporal(term: Term, bindings: Bindings): boolean {
    if (this.#program.levels.of(term) === LEVEL.temporal) return true;
    for (let own = bindings; !term.isClosed && own !== NO_BINDINGS; own = own.outer) {
      const { slot, outer } = own;
      // The definition of a `LET` sees itself.
      if (slot instanceof Thunk && this.#mayBeTemporal(slot.term, slot.bindings === own ? outer : slot.bindings)) return true;
    }
    return false;
  }

  #condition(term: Term, code: Code, bindings: Bindings): Formula {
    return { kind: 'condition', index: this.conditions.push(new Thunk(term, code, bindings)) - 1, isTrue: true };
  }

  #temporal(term: Term, bindings: Bindings, part: (at: number) => Formula): Formula | undefined {
    const { expressions, levels } = this.#program;
    const either = (test: Formula, yes: Formula, no: Formula): Formula => of('or', of('and', test, yes), of('and', not(test), no));
    switch (term.kind) {
      case 'and':
      case 'or':
      case 'always':
      case 'eventually':
        return of(term.kind, ...term.parts.map((_, at) => part(at)));
      case 'implies':
        return of('or', not(part(0)), part(1));
      case 'if':
        return either(part(0), part(1), part(2));
      case 'leadsTo':
        return of('always', of('or', not(part(0)), of('eventually', part(1))));
      case 'weak':
      case 'strong':
        return this.#fairness(term, bindings);
      case 'forall':
      case 'exists': {
        if (term.parts.slice(0, -1).some((set) => levels.of(set) > LEVEL.constant)) return undefined;
        const parts: Formula[] = [];
        expressions.choices(term)(bindings, (inner) => parts.push(this.read(partOf(term, -1), inner)) < 0);
        return { kind: term.kind === 'forall' ? 'and' : 'or', parts };
      }
      case 'let':
        return this.read(partOf(term, 0), expressions.entry(term)(bindings));
      case 'bound': {
        const { slot } = bindings.up(term.up);
        return slot instanceof Thunk ? this.read(slot.term, slot.bindings) : undefined;
      }
      case 'call': {
        const body = bodyOf(term.definition);
        if (body !== undefined) return this.read(body, expressions.entry(term)(bindings));
        if (term.definition.name === '~') return not(part(0));
        return term.definition.name === '<=>' ? either(part(0), part(1), not(part(1))) : undefined;
      }
      default:
        return undefined;
    }
  }

  #fairness(term: TermOf<'weak' | 'strong'>, bindings: Bindings): Formula {
    const { expressions, steps, machine } = this.#program;
    const action = partOf(term, 0);
    const subscript = partOf(term, 1);
    const solver = steps.changing(action, subscript, HOLDS);
    const holds = expressions.condition(action);
    const isUnchanged = expressions.unchanged(subscript);
    const disabled = not(this.#condition(term, (inner) => machine.isEnabled(solver, inner, term.substituted), bindings));
    const taken = this.#condition(term, (inner) => !isUnchanged(inner) && holds(inner), bindings);
    return term.kind === 'weak'
      ? infinitelyOften(of('or', disabled, taken))
      : of('or', of('eventually', of('always', disabled)), infinitelyOften(taken));
  }
}
