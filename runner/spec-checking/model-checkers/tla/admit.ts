/**
 * Decides whether the embedded engine may check a model. Its verdict could differ from TLC's on these, so they are rejected, here or when
 * they are evaluated:
 *
 * - a name that is undefined or defined twice, a missing `EXTENDS`, and integers beyond 32 bits;
 * - values of different types in one variable, set or comparison. Untyped model values fit every type, and records may differ in fields;
 * - `CHOOSE` with several candidates that are not numbers or Booleans;
 * - a variable that may be read before it gets its value, or may get none: `1 = x'`, or an assignment behind `=>`;
 * - a configuration that replaces a definition, and a second declaration of variables (allowed for runs);
 * - a subscript outside the specification, such as `ENABLED <<A>>_x`;
 * - `Nat` and `Int` as sets to enumerate. `x \in Nat` works;
 * - other modules and parts of `TLC`: `INSTANCE`, `Bags`, `Reals`, `ToString`.
 */
import { ModelCheckError } from '../model-check-error.js';
import { parseConfig, type TlaConfig } from '../tla-config.js';
import { parseValue } from '../tla-value.js';
import { checkAssignments } from './assignments.js';
import { LEVEL, Names, operatorOf } from './names.js';
import { parseModule } from './parser.js';
import { type Expression, partOf, Refusal, withoutParentheses } from './syntax.js';
import { ValueTypes } from './value-types.js';
import type { TlaValue, Model } from '../../../../src/core/tla.js';

/** `N = 3`, `Nodes = {a, "b"}` or `Limit <- Other`. */
const ASSIGNMENT = /\s*(\w+)\s*(=|<-)\s*("[^"]*"|-?\w+|\{(?:"[^"]*"|[\w\s,{}-])*\})/y;

/**
 * Throws ModelCheckError, with the class Refusal if it has a place in the module, and TlaSyntaxError. `loadSpec` writes model values as
 * strings, so for a graph the types of the constants are left open.
 */
export function admit({ source, config: text, configName }: Model, purpose: 'check' | 'graph'): void {
  const module = parseModule(source);
  const names = new Names(module);
  const [, second] = module.tokens.filter((token) => /^VARIABLES?$/.test(token.text));
  if (second !== undefined)
    throw new Refusal('unsupported', 'the embedded model checker reads only one declaration of variables; join them', second.from);
  const config = parseConfig(text, configName);
  const constants = constantsOf(config, configName);
  for (const [name, value] of constants) {
    if (purpose === 'check' && typeof value === 'number' && value < 0)
      throw new ModelCheckError('config', `${configName} gives ${name} a negative number, which TLC cannot read; define it in the module`);
    const kind = names.get(name)?.kind;
    if (kind !== undefined && kind !== 'constant')
      throw new ModelCheckError(
        'unsupported',
        `${configName} overrides the definition of ${name}, which only TLC can do; declare it as a CONSTANT, or use TLC`,
      );
  }
  const formula = (name: string, levelMax: number): Expression => {
    const meaning = names.get(name);
    if (meaning?.kind !== 'operator' || meaning.parameters.length > 0)
      throw new ModelCheckError('config', `${configName}: the module has no definition ${name} without parameters`);
    if (names.levelOf(meaning.body) > levelMax)
      throw new ModelCheckError(
        'config',
        `${configName}: ${name} must be a formula about one ${levelMax === LEVEL.state ? 'state' : 'step'}`,
      );
    return meaning.body;
  };
  const { specification, init, next, invariants } = config;
  const isComplete = specification === undefined ? init !== undefined && next !== undefined : init === undefined && next === undefined;
  if (!isComplete) throw new ModelCheckError('config', `${configName} needs either SPECIFICATION, or INIT and NEXT`);
  const { initial, action } =
    specification === undefined
      ? { initial: [formula(init ?? '', LEVEL.state)], action: formula(next ?? '', LEVEL.action) }
      : behaviourOf(formula(specification, LEVEL.temporal), names);
  const assumptions = module.units.flatMap((unit) => (unit.kind === 'assumption' ? unit.body : []));
  const types = new ValueTypes(names, purpose === 'check' ? constants : new Map());
  for (const one of [...assumptions, ...initial, action, ...invariants.map((name) => formula(name, LEVEL.state))]) types.checkFormula(one);
  const variables = module.units.flatMap((unit) => (unit.kind === 'variable' ? unit.name.text : []));
  checkAssignments(names, variables, initial, true);
  checkAssignments(names, variables, [action], false);
}

function constantsOf({ constants }: TlaConfig, configName: string): ReadonlyMap<string, TlaValue> {
  const text = constants.join('\n');
  const values = new Map<string, TlaValue>();
  for (let at = 0; at < text.length; at = ASSIGNMENT.lastIndex) {
    ASSIGNMENT.lastIndex = at;
    const [, name, sign, value = ''] = ASSIGNMENT.exec(text) ?? [];
    const shown = text.slice(at).trim().split('\n')[0];
    if (name === undefined)
      throw new ModelCheckError(
        'config',
        `${configName}: cannot read '${shown}'; a constant is a number, a string, a Boolean, a model value or a set`,
      );
    if (sign !== '=') throw new ModelCheckError('unsupported', `${configName} has '${shown}', and only TLC knows '<-'; use TLC`);
    if (values.has(name)) throw new ModelCheckError('config', `${configName} gives ${name} two values; remove one`);
    values.set(name, parseValue(value));
  }
  return values;
}

/** Splits `Init /\ [][Next]_vars /\ fairness`. */
function behaviourOf(specification: Expression, names: Names): { readonly initial: readonly Expression[]; readonly action: Expression } {
  const conjunctsOf = (written: Expression): readonly Expression[] => {
    const expression = withoutParentheses(written);
    if (names.levelOf(expression) < LEVEL.temporal) return [expression];
    const meaning = names.meaningOf(expression);
    if (meaning?.kind === 'operator' && meaning.parameters.length === 0) return conjunctsOf(meaning.body);
    return operatorOf(expression) === '/\\' ? expression.parts.flatMap(conjunctsOf) : [expression];
  };
  const conjuncts = conjunctsOf(specification);
  const initial = conjuncts.filter((one) => names.levelOf(one) <= LEVEL.state);
  const always = conjuncts.filter(({ token }) => token.text === '[]').map((one) => partOf(one, 0));
  const [step] = always;
  if (step?.form === 'step' && always.length === 1 && initial.length > 0 && conjuncts.every((one) => names.levelOf(one) !== LEVEL.action))
    return { initial, action: partOf(step, 0) };
  const message = 'the embedded model checker needs a specification of the form Init /\\ [][Next]_vars, with or without fairness';
  throw new Refusal('unsupported', message, specification.from);
}
