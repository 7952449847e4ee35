/**
 * Contract of this directory: it evaluates a TLA+ spec as TLC does, or refuses it by name. `resolver.ts` turns the syntax of the modules into
 * the terms below, in which every name is resolved. `program.ts` applies the configuration. `expressions.ts` compiles a term to a function that
 * gives its value, and `solver.ts` to one that enumerates the states in which it holds. `search.ts` explores those, and `liveness.ts` checks the temporal properties.
 */
import { cut } from '../../../src/core/values.js';
import { ModelCheckError, type ModelCheckErrorCode } from '../model-checkers/model-check-error.js';
import { type Module, positionOf } from '../model-checkers/tla/syntax.js';
import type { Atoms } from './atoms.js';
import type { Atom, Value } from './values.js';

export interface Place {
  readonly module: Module;
  readonly from: number;
  readonly to: number;
}

/** How far an expression looks: at constants, a state, a step, or a whole behaviour. */
export const LEVEL = { constant: 0, state: 1, action: 2, temporal: 3 } as const;

/** An operator that a standard module or the language defines. */
export interface Native {
  /** How many arguments each parameter takes. */
  readonly arities: readonly number[];
  /** Gets values, and a function for an operator. Undefined if the evaluator lacks the operator. */
  readonly compute: ((atoms: Atoms) => (...args: never[]) => Value) | undefined;
}

/** An operator, a constant, or what an instance substitutes for one. The configuration may replace its meaning. */
export interface Definition {
  readonly name: string;
  readonly arities: readonly number[];
  /** The number of bindings around it. Its parameters are bound behind those. */
  readonly depth: number;
  /** Undefined for a constant without a value. */
  meaning: Term | Native | undefined;
}

export const bodyOf = ({ meaning }: Definition): Term | undefined => (meaning !== undefined && 'kind' in meaning ? meaning : undefined);

/** The definition that this one only passes its arguments to, as one does that the configuration replaces. Otherwise itself. */
export function originalOf(definition: Definition, seen: readonly Definition[] = []): Definition {
  const body = bodyOf(definition);
  const isForwarded = body?.kind === 'call' && body.isForwarded === true && bodyOf(body.definition) !== undefined;
  return isForwarded && !seen.includes(definition) ? originalOf(body.definition, [...seen, definition]) : definition;
}

/** These are not evaluated like operators: some operands are skipped, or read in another state. */
export type Connective = 'and' | 'or' | 'implies' | 'if' | 'prime' | 'unchanged' | 'always' | 'eventually' | 'leadsTo';

/** What a term is. `up` counts the bindings that lie between the term and the one that it means. */
export type Shape =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'variable'; readonly index: number }
  /** A parameter, a bound name, `@`, or a definition of `LET` without parameters. The parts are the arguments of an operator parameter. */
  | { readonly kind: 'bound'; readonly up: number; readonly isValue: boolean; readonly definition?: Definition }
  /** An `operator` is passed as an argument. `name` has the instances before it. */
  | {
      readonly kind: 'call' | 'operator';
      readonly definition: Definition;
      readonly up: number;
      readonly name: string;
      readonly isForwarded?: true;
    }
  /** Binds the definitions without parameters, one after the other. */
  | { readonly kind: 'let'; readonly definitions: readonly Definition[] }
  /** The parts are the sets, and then the body. For each set, `widths` has the length of its tuple of names, or 0 for one name. */
  | {
      readonly kind: 'forall' | 'exists' | 'choose' | 'filter' | 'image' | 'function';
      readonly widths: readonly number[];
      readonly isLazy: boolean;
    }
  | { readonly kind: 'record' | 'records'; readonly fields: readonly Atom[] }
  /** Conditions and values in turn. */
  | { readonly kind: 'case' }
  /** A function, and its updates. An update has its path and then the value, in which `@` is bound. */
  | { readonly kind: 'except' | 'update' }
  | { readonly kind: 'set' | 'tuple' | 'product' | 'functions' | 'apply' | Connective }
  /** `[A]_v` and `<<A>>_v`: the action and the subscript. */
  | { readonly kind: 'box' | 'angle' }
  /** A variable of an instance, and the expression that replaces it. All such variables are numbered by `index`. */
  | { readonly kind: 'substituted'; readonly index: number }
  /** `ENABLED A`, `WF_v(A)` and `SF_v(A)`. In an instance, they ask for next values of its own variables, whatever replaces those. */
  | { readonly kind: 'enabled' | 'weak' | 'strong'; readonly substituted: readonly number[] }
  /** What is valid TLA+ and has no value: `refused` by this evaluator, or `invalid` for TLC too. */
  | { readonly kind: 'refused' | 'invalid'; readonly what: string; readonly level: number };

/** One member of the union for each kind, so that a test of `kind` narrows the type. */
type Divided<Some extends Shape, Kind = Some['kind']> = Kind extends unknown ? Some & { readonly kind: Kind } : never;
type Each<Some> = Some extends Shape ? Divided<Some> : never;

export type Term = Each<Shape> & {
  readonly parts: readonly Term[];
  readonly place: Place;
  /** It uses no binding from around it. */
  readonly isClosed: boolean;
};

export type TermOf<Kind extends Term['kind']> = Extract<Term, { readonly kind: Kind }>;

/** The terms that evaluating this one may lead to directly. */
export function usedBy(term: Term): readonly Term[] {
  const body = 'definition' in term && term.definition !== undefined ? bodyOf(term.definition) : undefined;
  return body === undefined ? term.parts : [...term.parts, body];
}

/** These terms, and all that they lead to. */
export function reachedFrom(terms: Iterable<Term>): ReadonlySet<Term> {
  const reached = new Set(terms);
  for (const term of reached) for (const used of usedBy(term)) reached.add(used);
  return reached;
}

const OWN_LEVELS: Partial<Record<Term['kind'], number>> = {
  variable: LEVEL.state,
  substituted: LEVEL.state,
  prime: LEVEL.action,
  unchanged: LEVEL.action,
  box: LEVEL.action,
  angle: LEVEL.action,
  always: LEVEL.temporal,
  eventually: LEVEL.temporal,
  leadsTo: LEVEL.temporal,
  weak: LEVEL.temporal,
  strong: LEVEL.temporal,
};

/** Upper bounds of the levels of terms, in which parameters count as constants. Use it only after the configuration is applied. */
export class Levels {
  readonly #known = new Map<Term, number>();

  of(term: Term): number {
    return this.#known.get(term) ?? this.#find(term);
  }

  /** Recursive definitions depend on each other, so levels rise until none changes. */
  #find(root: Term): number {
    const open: Term[] = [];
    const visit = (term: Term): void => {
      if (this.#known.has(term)) return;
      this.#known.set(term, 'level' in term ? term.level : (OWN_LEVELS[term.kind] ?? LEVEL.constant));
      usedBy(term).forEach(visit);
      open.push(term);
    };
    visit(root);
    for (let hasRisen = true; hasRisen; ) {
      hasRisen = false;
      for (const term of open) {
        const level = term.kind === 'enabled' ? LEVEL.state : usedBy(term).reduce((most, used) => Math.max(most, this.of(used)), 0);
        if (level <= this.of(term)) continue;
        this.#known.set(term, level);
        hasRisen = true;
      }
    }
    return this.of(root);
  }
}

const SOURCE_LENGTH_MAX = 160;

/** In one line, and without comments. */
export function sourceOf({ module, from, to }: Place): string {
  const tokens = module.tokens.filter((token) => token.to > from && token.from < to);
  const text = tokens.map((token, at) => (at === 0 || tokens[at - 1]?.to === token.from ? token.text : ` ${token.text}`)).join('');
  return cut(text, SOURCE_LENGTH_MAX);
}

export const errorAt = (code: ModelCheckErrorCode, { module, from }: Pick<Place, 'module' | 'from'>, message: string): ModelCheckError =>
  new ModelCheckError(code, `${positionOf(module, from)}: ${message}`);
