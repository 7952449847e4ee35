/**
 * An action that is hidden, or whose arguments are not logged exactly, gets them from the quantifiers of `Next`. This copies the formulas on
 * the ways from `Next` to such an action, and leaves out the other disjuncts.
 */
import type { Definition } from './definitions.js';
import type { FollowedSpec } from './followed-spec.js';
import { copyOf, formOf, type Tokens } from './formula.js';
import { tokensOf } from '../model-checkers/tla/tokens.js';

export interface Ways {
  /** Operators that must stand before `formula`. */
  readonly definitions: readonly string[];
  /** Uses `$logged`, the patterns of the first arguments. */
  readonly formula: string;
}

/** The parameters of a copy of this definition. */
export const parametersOf = ({ parameters, file }: Definition): readonly string[] => parameters.map((one) => copyOf(one, file).trim());

/**
 * Undefined if no way is found.
 * @param prefix begins the names of the copies.
 * @param callee is called in place of the action.
 */
export function waysTo(action: string, spec: FollowedSpec, prefix: string, callee: string = action): Ways | undefined {
  const definitions: string[] = [];
  const copies = new Map<Definition, string | undefined>();

  function copied(definition: Definition): string | undefined {
    if (copies.has(definition) || definition.instance !== undefined) return copies.get(definition);
    copies.set(definition, undefined);
    const body = within(definition.body, definition.file);
    if (body === undefined) return undefined;
    const name = `${prefix}_${definition.name}`;
    definitions.push(`${name}(${['$logged', ...parametersOf(definition)].join(', ')}) == ${body}`);
    copies.set(definition, name);
    return name;
  }

  function within(tokens: Tokens, file: Definition['file']): string | undefined {
    const form = formOf(tokens);
    const copy = (some: Tokens): string => `(${copyOf(some, file)})`;
    switch (form.kind) {
      case 'or':
        return anyOf(form.parts.map((part) => within(part, file)));
      case 'and':
        // Earlier conjuncts may guard an expression of a later one.
        return anyOf(
          form.parts.map((part, at) => {
            const inner = within(part, file);
            return inner && [...form.parts.slice(0, at).map(copy), `(${inner})`].join(' /\\ ');
          }),
        );
      case 'binder': {
        const inner = within(form.body, file);
        return inner && `${copyOf(form.head, file)}(${inner})`;
      }
      case 'if': {
        const [yes, no] = form.branches.map((branch) => within(branch, file));
        return (yes ?? no) && `IF ${copy(form.condition)} THEN (${yes ?? 'FALSE'}) ELSE (${no ?? 'FALSE'})`;
      }
      case 'call': {
        const args = form.args.map((arg) => copyOf(arg, file));
        if (form.name === action) return `$AllFit(<<${args.join(', ')}>>, $logged) /\\ ${callText(callee, args)}`;
        const definition = spec.byName.get(form.name);
        const name = definition && copied(definition);
        return name && callText(name, ['$logged', ...args]);
      }
      case 'atom':
        return undefined;
    }
  }

  const formula = within(tokensOf(spec.next), { module: '', source: spec.next });
  return formula === undefined ? undefined : { definitions, formula };
}

export const callText = (name: string, args: readonly string[]): string => (args.length === 0 ? name : `${name}(${args.join(', ')})`);

function anyOf(formulas: readonly (string | undefined)[]): string | undefined {
  const found = formulas.filter((formula) => formula !== undefined);
  return found.length === 0 ? undefined : found.map((formula) => `(${formula})`).join(' \\/ ');
}
