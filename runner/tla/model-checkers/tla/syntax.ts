/** The tree of a TLA+ module, as `parser.ts` reads it. */
import type { Token } from './tokens.js';

type Form =
  /** A number or a string, and the name of a field. */
  | 'literal'
  | 'label'
  /** The parts are the arguments. An operator that is passed as an argument, such as `+`, is a name without any. */
  | 'name'
  | 'infix'
  | 'prefix'
  | 'postfix'
  /** `S \X T \X U`, which is no pair of pairs. */
  | 'product'
  /** A part of a definition, such as `Inv!2`. */
  | 'subexpression'
  | 'prime'
  /** Items behind `/\` or `\/` in one column. */
  | 'list'
  | 'parentheses'
  | 'if'
  /** Conditions and values in turn. `OTHER` is a literal. */
  | 'case'
  /** These have bounds or units, and one part. */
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
  readonly units?: readonly Unit[];
  /** The instances before a name: `A(1)` and `B` of `A(1)!B!Next`. */
  readonly path?: readonly Expression[];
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
  readonly isLocal: boolean;
}

export interface Instance {
  readonly kind: 'instance';
  /** Undefined if the definitions keep their names. */
  readonly name: Token | undefined;
  readonly parameters: readonly Declaration[];
  readonly module: Token;
  readonly substitutions: readonly (readonly [Token, Expression])[];
  readonly isLocal: boolean;
}

export type Unit = Declaration | Definition | Instance | { readonly kind: 'assumption' | 'theorem'; readonly body: Expression };

export interface Module {
  readonly name: string;
  readonly source: string;
  readonly tokens: readonly Token[];
  readonly units: readonly Unit[];
}

/** A part that the form of the expression guarantees. */
export function partOf<Part>({ parts }: { readonly parts: readonly Part[] }, at: number): Part {
  const part = parts.at(at);
  if (part === undefined) throw new Error('an expression lacks a part of its form');
  return part;
}

/** `Lock.tla:7:12`. */
export function positionOf({ name, source }: Pick<Module, 'name' | 'source'>, offset: number): string {
  const before = source.slice(0, offset).split(/\r\n?|\n/);
  return `${name}.tla:${before.length}:${(before.at(-1)?.length ?? 0) + 1}`;
}
