/**
 * Contract of this directory: the embedded engine gets only modules that it evaluates as TLC does. `parser.ts` reads a module into the tree
 * below. `names.ts`, `assignments.ts` and `value-types.ts` refuse what TLC would reject or might evaluate differently, and `parenthesize.ts`
 * writes the text for the engine.
 */
import { ModelCheckError, type ModelCheckErrorCode } from '../model-check-error.js';
import type { Token } from './tokens.js';

type Form =
  /** A number or a string, and the name of a field. */
  | 'literal'
  | 'label'
  /** The parts are the arguments. */
  | 'name'
  | 'infix'
  | 'prefix'
  | 'prime'
  /** Items behind `/\` or `\/` in one column. */
  | 'list'
  | 'parentheses'
  | 'if'
  /** Conditions and values in turn. `OTHER` is a literal. */
  | 'case'
  /** These have bounds or definitions, and one part. */
  | 'let'
  | 'lambda'
  | 'quantifier'
  | 'choose'
  | 'filter'
  | 'image'
  | 'function'
  | 'set'
  | 'tuple'
  /** `[a |-> 1]` and `[a : S]`: labels and values in turn. */
  | 'record'
  | 'records'
  /** `[S -> T]`. */
  | 'functions'
  /** `f[x]` and `r.a`. */
  | 'apply'
  /** A function and its updates. An update has its path, and then the value. */
  | 'except'
  | 'update'
  /** `[A]_v` and `<<A>>_v`, and `WF_v(A)` and `SF_v(A)`: the action and the subscript. */
  | 'step'
  | 'fairness';

export interface Expression {
  readonly form: Form;
  /** The operator, the name, or else the first token. */
  readonly token: Token;
  readonly from: number;
  readonly to: number;
  readonly parts: readonly Expression[];
  readonly bounds?: readonly Bound[];
  readonly definitions?: readonly Definition[];
}

/** `a, b \in S` or `<<a, b>> \in S`. */
export interface Bound {
  readonly names: readonly Token[];
  readonly isTuple: boolean;
  readonly set: Expression | undefined;
}

export interface Declaration {
  readonly kind: 'module' | 'constant' | 'variable' | 'recursive' | 'parameter';
  readonly name: Token;
  readonly arity: number;
}

export interface Definition {
  /** The body of `f[x \in S] == e` is a function that may use `f`. */
  readonly kind: 'operator' | 'function';
  readonly name: Token;
  readonly parameters: readonly Declaration[];
  readonly body: Expression;
}

export type Unit = Declaration | Definition | { readonly kind: 'assumption' | 'theorem'; readonly body: Expression };

export interface Module {
  readonly source: string;
  readonly tokens: readonly Token[];
  readonly units: readonly Unit[];
}

/** A part that the form of the expression guarantees. */
export function partOf({ parts }: Expression, at: number): Expression {
  const part = parts.at(at);
  if (part === undefined) throw new Error('an expression lacks a part of its form');
  return part;
}

export const withoutParentheses = (expression: Expression): Expression =>
  expression.form === 'parentheses' ? withoutParentheses(partOf(expression, 0)) : expression;

/** All expressions directly inside this one. */
export const childrenOf = ({ bounds = [], definitions = [], parts }: Expression): readonly Expression[] => [
  ...bounds.flatMap(({ set }) => set ?? []),
  ...definitions.map(({ body }) => body),
  ...parts,
];

/** Why the embedded engine does not get a module, and the position in its source. */
export class Refusal extends ModelCheckError {
  constructor(
    code: ModelCheckErrorCode,
    message: string,
    readonly offset: number,
  ) {
    super(code, message);
  }
}
