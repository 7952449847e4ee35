/** Reads a `Next` that is a list of action calls under `\/` and `\E` over constant sets. */
import { operatorOf } from './names.js';
import { parenthesize } from './parenthesize.js';
import { parseModule } from './parser.js';
import { type Bound, childrenOf, type Expression, type Module, partOf, withoutParentheses } from './syntax.js';

/** `a \in S`, or `<<a, b>> \in S` with several names. */
export interface Parameter {
  readonly names: readonly string[];
  readonly isTuple: boolean;
  /** The source of the set, whose layout has no meaning. */
  readonly domain: string;
}

export interface Disjunct {
  readonly action: string;
  readonly parameters: readonly Parameter[];
  readonly args: readonly string[];
}

/** The actions of `next` with the quantifiers around them, or undefined when it has anything else. Throws TlaSyntaxError. */
export function actionsOf(source: string, next: string): readonly Disjunct[] | undefined {
  // With all parentheses written out, a set can be copied to another column.
  const module = parseModule(parenthesize(source).text);
  const textOf = ({ from, to }: Expression): string => module.source.slice(from, to);

  function parametersOf({ names, isTuple, set }: Bound, outer: readonly Parameter[]): readonly Parameter[] | undefined {
    if (set === undefined || !isConstant(set, module, new Set(outer.flatMap((one) => one.names)))) return undefined;
    const texts = names.map(({ text }) => text);
    return (isTuple ? [texts] : texts.map((text) => [text])).map((some) => ({ names: some, isTuple, domain: textOf(set) }));
  }

  function read(written: Expression, outer: readonly Parameter[]): readonly Disjunct[] | undefined {
    const expression = withoutParentheses(written);
    const { form, token, parts, bounds = [] } = expression;
    if (form === 'infix' && operatorOf(expression) === '\\/') return joined(parts.map((part) => read(part, outer)));
    if (form === 'quantifier' && token.text === '\\E') {
      const parameters = joined(bounds.map((bound) => parametersOf(bound, outer)));
      return parameters === undefined ? undefined : read(partOf(expression, 0), [...outer, ...parameters]);
    }
    const args = parts.map(textOf);
    return form === 'name' && args.every((arg) => /^\w+$/.test(arg)) ? [{ action: token.text, parameters: outer, args }] : undefined;
  }

  const definition = module.units.find((unit) => unit.kind === 'operator' && unit.name.text === next);
  return definition !== undefined && 'body' in definition ? read(definition.body, []) : undefined;
}

const joined = <T>(lists: readonly (readonly T[] | undefined)[]): readonly T[] | undefined =>
  lists.every((list) => list !== undefined) ? lists.flat() : undefined;

/** Whether the set uses no variable and none of `bound`, directly or through definitions. Equal values in some states would not show that. */
function isConstant(set: Expression, { units }: Module, bound: ReadonlySet<string>): boolean {
  const namesIn = (expression: Expression): readonly string[] => [
    ...(expression.form === 'literal' || expression.form === 'label' ? [] : [expression.token.text]),
    ...childrenOf(expression).flatMap(namesIn),
  ];
  const used = new Set(namesIn(set));
  if ([...bound].some((name) => used.has(name))) return false;
  // The loop also visits the names that it adds.
  for (const name of used) {
    for (const unit of units) {
      if (!('name' in unit) || unit.name.text !== name) continue;
      if (unit.kind === 'variable') return false;
      if ('body' in unit) for (const inner of namesIn(unit.body)) used.add(inner);
    }
  }
  return true;
}
