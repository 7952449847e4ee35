/** Finds the definitions that a module can use, from tokens alone, so that it works for all of TLA+. */
import type { Model } from '../../../src/core/tla.js';
import { outlineOf } from '../model-checkers/tla/outline.js';
import { type Token, tokensOf } from '../model-checkers/tla/tokens.js';
import { closing, splitAt } from './brackets.js';

export interface SourceModule {
  readonly module: string;
  readonly source: string;
}

export interface Definition {
  readonly name: string;
  readonly file: SourceModule;
  /** The left side. */
  readonly head: readonly Token[];
  readonly parameters: readonly (readonly Token[])[];
  readonly body: readonly Token[];
  /** Set if it comes from an `INSTANCE`, whose names mean something else here. */
  readonly instance?: Instance;
}

export interface Instance {
  /** `Abstract!`, or empty for an instance without a name. */
  readonly prefix: string;
  /** The expression for each name behind `WITH`. */
  readonly substitutions: ReadonlyMap<string, string>;
}

export interface Definitions {
  /** By the name that a module which extends the spec would use, such as `Next` or `Abstract!Next`. */
  readonly byName: ReadonlyMap<string, Definition>;
  readonly variables: readonly string[];
}

const UNIT =
  /^(?:-{4,}|={4,}|EXTENDS|CONSTANTS?|VARIABLES?|ASSUME|ASSUMPTION|AXIOM|THEOREM|LEMMA|PROPOSITION|COROLLARY|RECURSIVE|LOCAL|INSTANCE|USE|HIDE)$/;

/** Throws TlaSyntaxError for a comment that has no end. */
export function definitionsOf(model: Model): Definitions {
  const files = new Map([model, ...(model.others ?? [])].map((file) => [file.module, file]));
  const variables = new Set<string>();
  const byName = new Map<string, Definition>();

  function read(module: string, instance: Instance | undefined, path: readonly string[]): void {
    const file = files.get(module);
    if (file === undefined || path.includes(module)) return;
    const outline = outlineOf(file.source);
    for (const extended of outline.extended?.names ?? []) read(extended, instance, [...path, module]);
    if (instance === undefined) for (const { names } of outline.variables) for (const name of names) variables.add(name);
    const prefix = instance?.prefix ?? '';
    for (const unit of unitsOf(tokensOf(file.source))) {
      const [head = [], ...rest] = splitAt(unit, '==');
      const body = rest.length === 0 ? head : unit.slice(head.length + 1);
      const name = head[0]?.text ?? '';
      if (body[0]?.text === 'INSTANCE') {
        const inner = { prefix: body === head ? prefix : `${prefix}${name}!`, substitutions: substitutionsOf(body, file) };
        // A plain `INSTANCE Module` gives its definitions the meaning that they have here.
        const isPlain = inner.prefix === prefix && inner.substitutions.size === 0;
        const kept = new Set(variables);
        read(body[1]?.text ?? '', isPlain ? instance : inner, [...path, module]);
        for (const variable of variables) if (!kept.has(variable)) variables.delete(variable);
      } else if (body !== head && !byName.has(prefix + name) && (head.length === 1 || head[1]?.text === '(')) {
        const parameters = head.length === 1 ? [] : splitAt(head.slice(2, -1), ',');
        byName.set(prefix + name, { name, file, head, parameters, body, ...(instance && { instance }) });
      }
    }
  }

  read(model.module, undefined, []);
  return { byName, variables: [...variables] };
}

/** The name that ends at this token, with that of its instance: `Next` or `Abstract!Next`. Empty for a field, and for what is no name. */
export function nameAt(tokens: readonly Token[], at: number): string {
  const { kind, text = '' } = tokens[at] ?? {};
  const before = tokens[at - 1]?.text;
  if (kind !== 'name' || before === '.') return '';
  return before === '!' ? `${nameAt(tokens, at - 2)}!${text}` : text;
}

/** Definitions, and those by which the configuration replaces some. */
export interface Scope extends Definitions {
  readonly replaced: ReadonlyMap<string, string>;
}

/** Whether a formula, or a definition that it uses, has a token that passes the test. @param prefix that of the formula's instance */
export function reaches(
  tokens: readonly Token[],
  scope: Scope,
  test: (name: string, at: number, within: readonly Token[]) => boolean,
  prefix = '',
  seen = new Set<Definition>(),
): boolean {
  return tokens.some((_, at) => {
    const written = nameAt(tokens, at);
    const own = scope.byName.has(prefix + written) ? prefix + written : written;
    const name = scope.replaced.get(own) ?? own;
    if (test(own, at, tokens) || test(name, at, tokens)) return true;
    const used = scope.byName.get(name);
    return used !== undefined && !seen.has(used) && reaches(used.body, scope, test, used.instance?.prefix, seen.add(used));
  });
}

function substitutionsOf(instance: readonly Token[], { source }: SourceModule): ReadonlyMap<string, string> {
  const substitutions = new Map<string, string>();
  const arrows = instance.flatMap(({ text }, at) => (text === '<-' ? [at] : []));
  for (const [nth, at] of arrows.entries()) {
    // The comma and the next name stand before the next arrow.
    const last = instance.at((arrows[nth + 1] ?? 2) - 3);
    substitutions.set(instance[at - 1]?.text ?? '', source.slice(instance[at + 1]?.from, last?.to));
  }
  return substitutions;
}

/** Cuts the tokens of a module before each definition and declaration. */
function unitsOf(tokens: readonly Token[]): readonly (readonly Token[])[] {
  const starts: number[] = [];
  let lets = 0;
  for (const [at, { text }] of tokens.entries()) {
    if (text === 'LET') lets++;
    if (text === 'IN') lets--;
    if (lets > 0) continue;
    if (UNIT.test(text) && tokens[at - 1]?.text !== '==') starts.push(at);
    if (text === '==') starts.push(headStart(tokens, at));
  }
  return starts.map((from, nth) => tokens.slice(from, starts[nth + 1]));
}

/** Where the left side of a definition begins: `F`, `F(a)`, `f[x \in S]` or `a ++ b`. */
function headStart(tokens: readonly Token[], equals: number): number {
  const last = tokens[equals - 1];
  if (last?.kind === 'symbol') {
    for (let at = equals - 2; at > 0; at--) if (closing(tokens, at) === equals - 1) return at - 1;
  }
  const before = tokens[equals - 2];
  const isInfix = before?.kind === 'symbol' && !/^(?:[)\]}']|>>|-{4,})$/.test(before.text);
  return equals - (isInfix ? 3 : 1);
}
