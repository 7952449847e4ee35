/**
 * An action gets its arguments from the quantifiers of `Next`, and they are compared with the logged ones. So TLC evaluates it only where
 * `Next` does. This copies the formulas on the ways from `Next` to an action, and leaves out the other disjuncts.
 */
import { tokensOf } from '../model-checkers/tla/tokens.js';
import { closing, splitAt } from './brackets.js';
import { type Definition, nameAt, reaches } from './definitions.js';
import type { FollowedSpec } from './followed-spec.js';
import { callText, copyOf, formOf, parametersOf, type Tokens } from './formula.js';

export interface Ways {
  /** Operators that must stand before `formula`. */
  readonly definitions: readonly string[];
  /** Uses `$logged`, the patterns of the first arguments. */
  readonly formula: string;
  /** False if `Next` may also use the action in a formula that cannot be copied. */
  readonly isComplete: boolean;
}

const INFINITE = /^(?:Nat|Int|STRING)$/;

/**
 * Undefined if no way is found.
 * @param prefix begins the names of the copies.
 * @param callee is called in place of the action.
 */
export function waysTo(action: string, spec: FollowedSpec, prefix: string, callee: string = action): Ways | undefined {
  const definitions: string[] = [];
  const copies = new Map<Definition, string | undefined>();
  const usesAction = (tokens: Tokens): boolean => reaches(tokens, spec, (name) => name === action);
  let isComplete = true;

  function copied(definition: Definition): string | undefined {
    if (copies.has(definition)) return copies.get(definition);
    copies.set(definition, undefined);
    const body = within(definition.body, definition.file);
    if (body === undefined) return undefined;
    const name = `${prefix}_${definition.name}`;
    definitions.push(`${name}(${['$logged', ...parametersOf(definition)].join(', ')}) == ${body}`);
    copies.set(definition, name);
    return name;
  }

  function within(tokens: Tokens, file: Definition['file']): string | undefined {
    if (!usesAction(tokens)) return undefined;
    const form = formOf(tokens);
    const copy = (some: Tokens): string => `(${copyOf(some, file)})`;
    switch (form.kind) {
      case 'or':
        return anyOf(form.parts.map((part) => within(part, file)));
      case 'and':
        return anyOf(
          form.parts.map((part, at) => {
            const inner = within(part, file);
            return inner && form.parts.map(copy).with(at, `(${inner})`).join(' /\\ ');
          }),
        );
      case 'binder': {
        isComplete &&= !usesAction(form.head);
        const inner = within(form.body, file);
        return inner && `${boundedHead(form.head, form.body, file)}(${inner})`;
      }
      case 'if': {
        const [yes, no] = form.branches.map((branch) => within(branch, file));
        return (yes ?? no) && `IF ${copy(form.condition)} THEN (${yes ?? 'FALSE'}) ELSE (${no ?? 'FALSE'})`;
      }
      case 'call': {
        const args = form.args.map((arg) => copyOf(arg, file));
        if (form.name === action) return `$AllFit(<<${args.join(', ')}>>, $logged) /\\ ${callText(callee, args)}`;
        const definition = spec.replaced.has(form.name) ? undefined : spec.byName.get(form.name);
        const name = definition === undefined || definition.instance !== undefined ? undefined : copied(definition);
        isComplete &&= name !== undefined && !form.args.some(usesAction);
        return name && callText(name, ['$logged', ...args]);
      }
      case 'atom':
        isComplete = false;
        return undefined;
    }
  }

  /** TLC cannot enumerate `Nat`, but it can test whether a logged argument is in it. */
  function boundedHead(head: Tokens, body: Tokens, file: Definition['file']): string {
    const has = (tokens: Tokens, set: RegExp): boolean => reaches(tokens, spec, (name) => set.test(name));
    if (head[0]?.text !== '\\E' || !has(head, INFINITE)) return copyOf(head, file);
    const bounds = splitAt(head.slice(1, -1), ',').map((bound) => splitAt(bound, '\\in'));
    const texts = bounds.map(([name = []], at) => {
      // In `a, b \in S`, both have that set.
      const domain = bounds.slice(at).find((bound) => bound.length > 1)?.[1] ?? [];
      const set = `(${copyOf(domain, file)})`;
      const [position = -1, other] = new Set(positionsOf(name[0]?.text ?? '', body, []));
      if (!has(domain, INFINITE) || position < 0 || other !== undefined) return `${copyOf(name, file)} \\in ${set}`;
      const logged = `$logged[${position + 1}]`;
      const value = `${logged}[${has(domain, /^STRING$/) ? 2 : `$Seq!Len(${logged})`}]`;
      return `${copyOf(name, file)} \\in (IF $Seq!Len($logged) > ${position} /\\ ${logged}[1] = "is" THEN {$x \\in {${value}} : $x \\in ${set}} ELSE ${set})`;
    });
    return `\\E ${texts.join(', ')} : `;
  }

  /** For each call of the action in a formula, which of its arguments this variable is, or -1. */
  function positionsOf(variable: string, tokens: Tokens, path: readonly Definition[]): readonly number[] {
    return tokens.flatMap((_, at) => {
      const args = tokens[at + 1]?.text === '(' ? splitAt(tokens.slice(at + 2, closing(tokens, at + 1)), ',') : [];
      const position = args.findIndex((arg) => arg.length === 1 && arg[0]?.text === variable);
      if (nameAt(tokens, at) === action) return [position];
      const used = spec.byName.get(nameAt(tokens, at));
      if (used === undefined || path.includes(used) || !usesAction(used.body)) return [];
      return positionsOf(used.parameters[position]?.[0]?.text ?? '', used.body, [...path, used]);
    });
  }

  const formula = within(tokensOf(spec.next), { module: '', source: spec.next });
  return formula === undefined ? undefined : { definitions, formula, isComplete };
}

function anyOf(formulas: readonly (string | undefined)[]): string | undefined {
  const found = formulas.filter((formula) => formula !== undefined);
  return found.length === 0 ? undefined : found.map((formula) => `(${formula})`).join(' \\/ ');
}
