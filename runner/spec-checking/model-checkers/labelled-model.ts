/**
 * Gives every step of a model a name with its arguments, which conformance and replay need. Model checkers name a step after its
 * definition, and most leave out the arguments. So this adds one definition for each action with each choice of arguments. They are added
 * at the end of the module, so that line numbers stay the same.
 */
import { ModelCheckError } from './model-check-error.js';
import { actionsOf, type Disjunct, type Parameter } from './tla/action-list.js';
import { codeOf } from './tla/tokens.js';
import { parseConfig, type TlaConfig } from './tla-config.js';
import { formatValue, isSet, parseValue } from './tla-value.js';
import type { TlaValue, ActionCall, Model } from '../../../src/core/tla.js';

export interface LabelledModel {
  readonly model: Model;
  /** The action of each step, by the name of the added definition. */
  readonly actions: ReadonlyMap<string, ActionCall>;
}

/** The model with its model values as constants. TLC knows them in definitions only then, and the embedded engine always does. */
export function withModelValues({ model, actions }: LabelledModel): LabelledModel {
  const { constants } = parseConfig(model.config, model.configName);
  const assigned = new Set(constants.map((line) => /^\w+/.exec(line)?.[0]));
  const names = new Set([...actions.values()].flatMap(({ args }) => args.flatMap(modelValuesIn)).filter((name) => !assigned.has(name)));
  if (names.size === 0) return { model, actions };
  const source = model.source.replace(/^DstStep0 ==/m, `CONSTANTS ${[...names].join(', ')}\n$&`);
  return {
    model: { ...model, source, config: `${model.config}CONSTANTS\n${[...names].map((name) => `    ${name} = ${name}\n`).join('')}` },
    actions,
  };
}

const modelValuesIn = (value: TlaValue): readonly string[] => {
  if (typeof value !== 'object') return [];
  if ('$model' in value) return typeof value.$model === 'string' ? [value.$model] : [];
  return Object.values(value).flatMap((part: TlaValue) => modelValuesIn(part));
};

/** Bound on the added definitions. */
const STEPS_MAX = 1_000;

const NEXT = 'DstNext';

/** Evaluates a constant expression of the model to text. */
export type Evaluate = (expression: string) => Promise<string>;

/**
 * The labelled model has no temporal properties, because they need the fairness of the original `Next`.
 * Undefined when `Next` has anything but actions, `\/`, and `\E a \in S, b \in T :` with constant sets:
 *
 *     Next ==
 *         \/ \E n \in Nodes : ClaimRead(n) \/ ClaimCommit(n)
 *         \/ LeaseEnds
 */
export async function labelledModel(model: Model, evaluate: Evaluate): Promise<LabelledModel | undefined> {
  const config = parseConfig(model.config, model.configName);
  const names = initAndNext(model, config);
  const disjuncts = names === undefined ? undefined : actionsOf(model.source, names.next);
  const end = model.source.lastIndexOf('\n====');
  if (names === undefined || disjuncts === undefined || end < 0) return undefined;
  const actions = new Map<string, ActionCall>();
  const definitions: string[] = [];
  const domains = new Map<string, readonly TlaValue[]>();
  for (const disjunct of disjuncts) {
    for (const { domain } of disjunct.parameters) {
      if (!domains.has(domain)) domains.set(domain, membersOf(domain, parseValue(await evaluate(domain))));
    }
    for (const choice of choices(disjunct, domains)) {
      const args = disjunct.args.map((arg) => choice.get(arg) ?? unbound(disjunct, arg));
      const name = `DstStep${actions.size}`;
      const label = args.length === 0 ? disjunct.action : `${disjunct.action}(${args.map(formatValue).join(', ')})`;
      actions.set(name, { name: disjunct.action, args, label });
      // Without the conjunction, the embedded engine would name the step after the action.
      definitions.push(`${name} == TRUE /\\ ${label}`);
      if (actions.size > STEPS_MAX)
        throw new ModelCheckError(
          'unsupported',
          `${names.next} of ${model.module} has more than ${STEPS_MAX} actions with arguments; use smaller constants`,
        );
    }
  }
  // With a single step, the embedded engine would name it after the whole definition.
  const steps = actions.size === 1 ? [...actions.keys(), 'FALSE'] : [...actions.keys()];
  const next = `${NEXT} ==\n${steps.map((step) => `    \\/ ${step}`).join('\n')}`;
  const source = `${model.source.slice(0, end + 1)}${[...definitions, next].join('\n')}${model.source.slice(end)}`;
  return { model: { ...model, source, config: configText(config, names.init) }, actions };
}

/** The names of `Init` and `Next`: those of the configuration, or those of the specification that it names. */
export function initAndNext(
  model: Model,
  { specification, init, next }: TlaConfig,
): { readonly init: string; readonly next: string } | undefined {
  if (init !== undefined && next !== undefined) return { init, next };
  if (specification === undefined)
    throw new ModelCheckError('config', `${model.configName} has neither SPECIFICATION nor INIT and NEXT; add one of them`);
  const text = codeOf(model.source);
  const found = new RegExp(String.raw`^[ \t]*${specification}\s*==\s*(?:/\\\s*)?(\w+)\s*/\\\s*\[\]\s*\[\s*(\w+)\s*\]_`, 'm').exec(text);
  return found?.[1] === undefined || found[2] === undefined ? undefined : { init: found[1], next: found[2] };
}

function membersOf(domain: string, value: TlaValue): readonly TlaValue[] {
  if (isSet(value)) return value.$set;
  throw new ModelCheckError('config', `a quantifier needs a set, and ${domain} is ${formatValue(value)}`);
}

function unbound({ action }: Disjunct, arg: string): never {
  throw new ModelCheckError(
    'unsupported',
    `argument ${arg} of ${action} is not a variable of its quantifier; write \\E v \\in {${arg}} : ${action}(v)`,
  );
}

function* choices(disjunct: Disjunct, domains: ReadonlyMap<string, readonly TlaValue[]>, at = 0): Iterable<Map<string, TlaValue>> {
  const parameter = disjunct.parameters[at];
  if (parameter === undefined) {
    yield new Map();
    return;
  }
  for (const value of domains.get(parameter.domain) ?? []) {
    for (const rest of choices(disjunct, domains, at + 1)) yield new Map([...valuesOf(parameter, value), ...rest]);
  }
}

/** What a member of its set gives to each name of the parameter. */
function valuesOf({ names, isTuple, domain }: Parameter, member: TlaValue): readonly (readonly [string, TlaValue])[] {
  const values: unknown = isTuple ? member : [member];
  if (Array.isArray(values) && values.length === names.length) return names.map((name, at) => [name, values[at] as TlaValue]);
  throw new ModelCheckError('config', `<<${names.join(', ')}>> needs tuples of that length, and ${domain} has ${formatValue(member)}`);
}

/** The configuration with the labelled `Next`. */
function configText({ constants, invariants, checkDeadlock, onlyTlc }: TlaConfig, init: string): string {
  const section = (name: string, lines: readonly string[]): string => (lines.length === 0 ? '' : `${name}\n    ${lines.join('\n    ')}\n`);
  return [
    `INIT ${init}\nNEXT ${NEXT}\n`,
    section('CONSTANTS', constants),
    section('INVARIANTS', invariants),
    checkDeadlock ? '' : 'CHECK_DEADLOCK FALSE\n',
    ...onlyTlc.map((line) => `${line}\n`),
  ].join('');
}
