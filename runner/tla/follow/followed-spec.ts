/** What TLC needs of a spec and its configuration to follow runs: the first states, the steps, and what must hold on the way. */
import type { Model } from '../../../src/core/tla.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { parseConfig } from '../model-checkers/tla-config.js';
import { TlaSyntaxError, tokensOf } from '../model-checkers/tla/tokens.js';
import { closing, splitAt } from './brackets.js';
import { type Definition, type Definitions, definitionsOf, reaches, type Scope } from './definitions.js';
import { callText, copyOf, formOf, parametersOf, type Tokens } from './formula.js';

/** A formula, and the invariant or property of the configuration that it belongs to. */
export interface Requirement {
  readonly name: string;
  readonly formula: string;
}

export interface FollowedSpec extends Scope {
  readonly model: Model;
  readonly init: string;
  readonly next: string;
  /** The lines of the configuration. */
  readonly constants: readonly string[];
  /** The names that a logged string stands for. One that the spec also has as a string is not among them. */
  readonly modelValues: ReadonlySet<string>;
  /** The model values that a logged `null` may stand for: those that are in no set of the configuration, such as `None`. */
  readonly nulls: readonly string[];
  /** Definitions that the formulas of the requirements use. */
  readonly operators: readonly string[];
  readonly initially: readonly Requirement[];
  readonly invariants: readonly Requirement[];
  readonly actionProperties: readonly Requirement[];
  /** The parts of the configuration that are not checked in one finite run, such as `CONSTRAINT Small`. */
  readonly dropped: readonly string[];
}

/** A conjunct of a temporal formula. */
interface Conjunct {
  /** `P`, `[]P`, `[][A]_v`, or anything else. */
  readonly kind: 'initially' | 'always' | 'steps' | 'other';
  readonly formula: string;
  /** The `A` of `[][A]_v`. */
  readonly action?: string;
}

const TEMPORAL = /^(?:<>|~>|-\+->|\\EE|\\AA|[WS]F_\w*)$/;
const OTHER: Conjunct = { kind: 'other', formula: '' };

/** A model value among the constants of a configuration. Strings and replaced definitions are skipped. */
export const MODEL_VALUE = /"[^"]*"|\w+\s*<-\s*(?:\[\s*\w+\s*\]\s*)?\w+|\b(?!TRUE\b|FALSE\b)([A-Za-z_]\w*)\b(?!\s*=)/g;

export const modelValuesIn = (text: string): readonly string[] => [...text.matchAll(MODEL_VALUE)].flatMap(([, name]) => name ?? []);

const REPLACEMENT = /(\w+)\s*<-\s*(?:\[\s*\w+\s*\]\s*)?(\w+)/g;

/** Collects the `operators` of a spec. */
type Reading = Scope & { readonly operators: string[] };

/** Throws ModelCheckError. */
export function followedSpec(model: Model): FollowedSpec {
  const config = parseConfig(model.config, model.configName);
  const constants = config.constants.join('\n');
  const replaced = new Map([...constants.matchAll(REPLACEMENT)].map(([, name = '', other = '']) => [name, other]));
  const definitions: Reading = { ...readDefinitions(model), replaced, operators: [] };
  const conjuncts = (name: string): readonly Conjunct[] => {
    const definition = definitions.byName.get(name);
    return definition === undefined ? [OTHER] : conjunctsOf(definition.body, definition, definitions);
  };
  const properties = config.properties.flatMap((name) => conjuncts(name).map(({ kind, formula }) => ({ name, kind, formula })));
  const ofKind = (wanted: Conjunct['kind']): readonly Requirement[] => properties.filter(({ kind }) => kind === wanted);
  const strings = new Set([model, ...(model.others ?? [])].flatMap(({ source }) => tokensOf(source).map(({ text }) => text)));
  const modelValues = modelValuesIn(constants);
  // The Toolbox writes the members of a set as constants of their own, and the set as a definition.
  const members = new Set([
    ...(constants.match(/\{[^}]*\}/g) ?? []).flatMap(modelValuesIn),
    ...[...replaced.values()].flatMap((name) => definitions.byName.get(name)?.body.map(({ text }) => text) ?? []),
  ]);
  return {
    ...definitions,
    model,
    ...(config.specification === undefined
      ? { init: config.init ?? 'Init', next: config.next ?? 'Next' }
      : behaviourOf(conjuncts(config.specification), config.specification, model)),
    constants: config.constants,
    modelValues: new Set(modelValues.filter((name) => !strings.has(`"${name}"`))),
    nulls: [...new Set(modelValues)].filter((name) => !members.has(name)),
    initially: ofKind('initially'),
    invariants: [...config.invariants.map((name) => ({ name, formula: name })), ...ofKind('always')],
    actionProperties: ofKind('steps'),
    dropped: [...config.searchOptions, ...new Set(ofKind('other').map(({ name }) => `the temporal part of PROPERTY ${name}`))],
  };
}

function readDefinitions(model: Model): Definitions {
  try {
    return definitionsOf(model);
  } catch (error) {
    throw error instanceof TlaSyntaxError ? new ModelCheckError('parse', `${model.module}.tla: ${error.message}`) : error;
  }
}

function behaviourOf(conjuncts: readonly Conjunct[], name: string, { configName }: Model): Pick<FollowedSpec, 'init' | 'next'> {
  const initially = conjuncts.filter(({ kind }) => kind === 'initially');
  const [next, second] = conjuncts.flatMap(({ action }) => action ?? []);
  if (initially.length > 0 && next !== undefined && second === undefined)
    return { init: initially.map(({ formula }) => `(${formula})`).join(' /\\ '), next };
  throw new ModelCheckError(
    'config',
    `${configName}: SPECIFICATION ${name} is not defined as Init /\\ [][Next]_vars; give runs a configuration with INIT and NEXT`,
  );
}

function conjunctsOf(tokens: Tokens, within: Definition, scope: Reading): readonly Conjunct[] {
  const text = (some: Tokens): string | undefined => textOf(some, within, scope);
  const inner = (some: Tokens): readonly Conjunct[] => conjunctsOf(some, within, scope);
  const isTemporal = (some: Tokens): boolean => reaches(some, scope, isTemporalAt, within.instance?.prefix);
  const conjunct = (kind: Conjunct['kind'], some: Tokens, action?: Tokens): readonly Conjunct[] => {
    const formula = text(some);
    const step = action && text(action);
    return formula === undefined ? [OTHER] : [{ kind, formula, ...(step !== undefined && { action: step }) }];
  };
  /** For a beginning that applies to each conjunct of the rest, as `\A x \in S :` does. */
  const behind = (length: number): readonly Conjunct[] => {
    const head = isTemporal(tokens.slice(0, length)) ? undefined : text(tokens.slice(0, length));
    return inner(tokens.slice(length)).map(({ kind, formula }) => (head === undefined ? OTHER : { kind, formula: `${head} (${formula})` }));
  };
  if (!isTemporal(tokens)) return conjunct('initially', tokens);
  const [first, second] = tokens.map((token) => token.text);
  if (first === '(' && closing(tokens, 0) === tokens.length - 1) return inner(tokens.slice(1, -1));
  const form = formOf(tokens);
  if (form.kind === 'and' || form.kind === 'or')
    return form.kind === 'and' || form.parts.length === 1 ? form.parts.flatMap(inner) : [OTHER];
  if (form.kind === 'call')
    return called(
      lookUp(form.name, within, scope),
      form.args.map((arg) => (isTemporal(arg) ? undefined : text(arg))),
      scope,
    );
  if (first === 'LET') return behind(closing(tokens, 0) + 1);
  if (first === '\\A') return behind((splitAt(tokens, ':')[0]?.length ?? 0) + 1);
  const [premise = [], conclusion] = splitAt(tokens, '=>');
  if (conclusion !== undefined) {
    const isConstant = premise[0]?.text !== '\\E' && !reaches(premise, scope, (name) => scope.variables.includes(name));
    return isConstant && within.instance === undefined ? behind(premise.length + 1) : [OTHER];
  }
  if (first === '~' && second === '<>' && !isTemporal(tokens.slice(2)))
    return conjunct('always', tokens.slice(2)).map(({ kind, formula }) => ({ kind, formula: `~(${formula})` }));
  if (first !== '[]') return [OTHER];
  const rest = tokens.slice(1);
  const end = closing(rest, 0);
  if (second === '[' && rest[end + 1]?.text.startsWith('_') === true && !isTemporal(rest))
    return conjunct('steps', rest, rest.slice(1, end));
  return inner(rest).map(({ kind, formula }) => ({ kind: kind === 'initially' ? 'always' : kind, formula }));
}

/** The conjuncts of a definition. With parameters, each becomes an operator, since TLA+ does not let a name be bound twice. */
function called(definition: Definition | undefined, args: readonly (string | undefined)[], scope: Reading): readonly Conjunct[] {
  const known = args.filter((arg) => arg !== undefined);
  if (definition === undefined || known.length < args.length) return [OTHER];
  return conjunctsOf(definition.body, definition, scope).map((one) => {
    if (args.length === 0 || one.kind === 'other') return one;
    const name = `$Property${scope.operators.length}`;
    scope.operators.push(`${callText(name, parametersOf(definition))} == ${one.formula}`);
    return { kind: one.kind, formula: callText(name, known) };
  });
}

const lookUp = (name: string, { instance }: Definition, { byName }: Definitions): Definition | undefined =>
  byName.get((instance?.prefix ?? '') + name);

/** `[]` also separates the arms of a `CASE`. */
function isTemporalAt(_name: string, at: number, tokens: Tokens): boolean {
  const text = tokens[at]?.text ?? '';
  return TEMPORAL.test(text) || (text === '[]' && !tokens.slice(0, at).some((token) => token.text === 'CASE'));
}

/** The formula as a module that extends the spec must write it. Undefined for several lines of an instance, whose columns would move. */
function textOf(tokens: Tokens, within: Definition, definitions: Definitions): string | undefined {
  const { instance, file } = within;
  if (instance === undefined) return tokens.length === 1 ? tokens[0]?.text : copyOf(tokens, file);
  if (copyOf(tokens, file).trim().includes('\n')) return undefined;
  const renamed = (name: string): string => {
    const substitution = instance.substitutions.get(name);
    if (substitution !== undefined) return `(${substitution})`;
    return lookUp(name, within, definitions) === undefined ? name : instance.prefix + name;
  };
  const words = tokens.map(({ text, kind }, at) => {
    const before = tokens[at - 1]?.text;
    if (before === ']' && text.startsWith('_')) return text === '_' ? text : `_(${renamed(text.slice(1))})`;
    return ` ${kind === 'name' && before !== '.' && before !== '!' && tokens[at + 1]?.text !== '|->' ? renamed(text) : text}`;
  });
  return words.join('').trim();
}
