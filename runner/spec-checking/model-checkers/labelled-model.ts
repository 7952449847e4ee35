/**
 * Gives every step of a model a name with its arguments, which conformance and replay need. Model checkers name a step after its
 * definition, and most leave out the arguments. So this adds one definition for each action with each choice of arguments. They are added
 * at the end of the module, so that line numbers stay the same.
 */
import { ModelCheckError } from './model-check-error.js';
import { parenthesize } from './tla/parenthesize.js';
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

interface Disjunct {
  readonly action: string;
  readonly parameters: readonly { readonly name: string; readonly domain: string }[];
  readonly args: readonly string[];
}

/** Evaluates a constant expression of the model to text. Undefined when its value depends on the state. */
export type Evaluate = (expression: string) => Promise<string | undefined>;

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
  const disjuncts = names === undefined ? undefined : disjunctsOf(model.source, names.next);
  const end = model.source.lastIndexOf('\n====');
  if (names === undefined || disjuncts === undefined || end < 0) return undefined;
  const actions = new Map<string, ActionCall>();
  const definitions: string[] = [];
  const domains = new Map<string, readonly TlaValue[]>();
  for (const disjunct of disjuncts) {
    for (const { domain } of disjunct.parameters) {
      if (domains.has(domain)) continue;
      const value = await evaluate(domain);
      // Members that only other states have would be left out.
      if (value === undefined) return undefined;
      domains.set(domain, membersOf(domain, parseValue(value)));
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
  const found = new RegExp(`^${specification}\\s*==\\s*(?:/\\\\\\s*)?(\\w+)\\s*/\\\\\\s*\\[\\]\\[(\\w+)\\]_`, 'm').exec(model.source);
  return found?.[1] === undefined || found[2] === undefined ? undefined : { init: found[1], next: found[2] };
}

const PARAMETER = /^(\w+)\s+\\in\s+(.+)$/s;
const PART = /\\[A-Za-z]+|\\\/|\w+|\S/y;

/** The actions of `Next` with the quantifiers around them, or undefined when it has anything else. */
function disjunctsOf(source: string, next: string): readonly Disjunct[] | undefined {
  // With all parentheses written out, the layout has no meaning.
  const { text } = parenthesize(source);
  const begin = new RegExp(`^${next}\\s*==`, 'm').exec(text);
  if (begin === null) return undefined;
  const body = text.slice(begin.index + begin[0].length);
  const disjuncts = new NextReader(body.slice(0, /\n(?=\S)/.exec(body)?.index)).read();
  return disjuncts?.length === 0 ? undefined : disjuncts;
}

type Parameters = Disjunct['parameters'];

class NextReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  read(): readonly Disjunct[] | undefined {
    const disjuncts = this.#disjunction([]);
    return this.#peek() === '' ? disjuncts : undefined;
  }

  #peek(): string {
    while (/\s/.test(this.#text.charAt(this.#at))) this.#at++;
    PART.lastIndex = this.#at;
    return PART.exec(this.#text)?.[0] ?? '';
  }

  #skip(part: string): boolean {
    if (this.#peek() !== part) return false;
    this.#at += part.length;
    return true;
  }

  #disjunction(parameters: Parameters): readonly Disjunct[] | undefined {
    const disjuncts: Disjunct[] = [];
    do {
      const some = this.#disjunct(parameters);
      if (some === undefined) return undefined;
      disjuncts.push(...some);
    } while (this.#skip('\\/'));
    return disjuncts;
  }

  #disjunct(parameters: Parameters): readonly Disjunct[] | undefined {
    if (this.#skip('(')) {
      const inner = this.#disjunction(parameters);
      return this.#skip(')') ? inner : undefined;
    }
    if (this.#skip('\\E')) {
      const colon = this.#text.indexOf(':', this.#at);
      const bounds = boundsOf(this.#text.slice(this.#at, colon));
      // A set that depends on an outer variable has no constant value.
      const isConstant = bounds?.every(({ domain }) => !parameters.some(({ name }) => new RegExp(`\\b${name}\\b`).test(domain)));
      if (bounds === undefined || isConstant !== true || colon < 0) return undefined;
      this.#at = colon + 1;
      return this.#disjunction([...parameters, ...bounds]);
    }
    const action = this.#peek();
    if (!/^[A-Za-z_]\w*$/.test(action)) return undefined;
    this.#at += action.length;
    if (!this.#skip('(')) return [{ action, parameters, args: [] }];
    const end = this.#text.indexOf(')', this.#at);
    const args = this.#text.slice(this.#at, end).split(',');
    this.#at = end + 1;
    return end >= 0 && args.every((arg) => /^\s*\w+\s*$/.test(arg))
      ? [{ action, parameters, args: args.map((arg) => arg.trim()) }]
      : undefined;
  }
}

/** `a, b \in S, c \in T` as one parameter for each name. */
function boundsOf(text: string): Parameters | undefined {
  const parameters: { readonly name: string; readonly domain: string }[] = [];
  const names: string[] = [];
  for (const bound of splitOutside(text)) {
    const [, name, domain] = PARAMETER.exec(bound) ?? [];
    names.push(name ?? bound);
    if (domain === undefined) continue;
    for (const one of names.splice(0)) parameters.push({ name: one, domain: domain.trim() });
  }
  return names.length === 0 && parameters.every(({ name }) => /^\w+$/.test(name)) ? parameters : undefined;
}

/** Splits at commas outside of brackets. */
function splitOutside(text: string): string[] {
  const parts: string[] = [];
  let depth = 0;
  let from = 0;
  for (let at = 0; at <= text.length; at++) {
    const char = text[at];
    if (char === '{' || char === '(' || char === '[' || char === '<') depth++;
    else if (char === '}' || char === ')' || char === ']' || char === '>') depth--;
    else if ((char === ',' && depth === 0) || char === undefined) {
      const part = text.slice(from, at).trim();
      if (part !== '') parts.push(part);
      from = at + 1;
    }
  }
  return parts;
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
    for (const rest of choices(disjunct, domains, at + 1)) yield new Map([[parameter.name, value], ...rest]);
  }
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
