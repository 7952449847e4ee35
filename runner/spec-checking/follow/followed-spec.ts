/** What TLC needs of a spec and its configuration to follow runs: the first states, the steps, and what must hold on the way. */
import type { Model } from '../../../src/core/tla.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { parseConfig } from '../model-checkers/tla-config.js';
import { TlaSyntaxError, tokensOf } from '../model-checkers/tla/tokens.js';
import { closing } from './brackets.js';
import { type Definition, type Definitions, definitionsOf } from './definitions.js';
import { copyOf, formOf, type Tokens } from './formula.js';

/** A formula, and the invariant or property of the configuration that it belongs to. */
export interface Requirement {
  readonly name: string;
  readonly formula: string;
}

export interface FollowedSpec extends Definitions {
  readonly model: Model;
  readonly init: string;
  readonly next: string;
  /** The lines of the configuration. */
  readonly constants: readonly string[];
  /** The names that a logged string stands for. One that the spec also has as a string is not among them. */
  readonly modelValues: ReadonlySet<string>;
  readonly initially: readonly Requirement[];
  readonly invariants: readonly Requirement[];
  readonly actionProperties: readonly Requirement[];
  /** The parts of the configuration that say nothing about one finite run, such as `CONSTRAINT Small`. */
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

/** Throws ModelCheckError. */
export function followedSpec(model: Model): FollowedSpec {
  const config = parseConfig(model.config, model.configName);
  const definitions = readDefinitions(model);
  const conjuncts = (name: string): readonly Conjunct[] => {
    const definition = definitions.byName.get(name);
    return definition === undefined ? [OTHER] : conjunctsOf(definition.body, definition, definitions);
  };
  const ofKind = (kind: Conjunct['kind']): readonly Requirement[] =>
    config.properties.flatMap((name) => conjuncts(name).flatMap((one) => (one.kind === kind ? [{ name, formula: one.formula }] : [])));
  const strings = new Set([model, ...(model.others ?? [])].flatMap(({ source }) => tokensOf(source).map(({ text }) => text)));
  const modelValues = [...config.constants.join('\n').matchAll(MODEL_VALUE)].flatMap(([, name]) => name ?? []);
  return {
    ...definitions,
    model,
    ...(config.specification === undefined
      ? { init: config.init ?? 'Init', next: config.next ?? 'Next' }
      : behaviourOf(conjuncts(config.specification), config.specification, model)),
    constants: config.constants,
    modelValues: new Set(modelValues.filter((name) => !strings.has(`"${name}"`))),
    initially: ofKind('initially'),
    invariants: [...config.invariants.map((name) => ({ name, formula: name })), ...ofKind('always')],
    actionProperties: ofKind('steps'),
    dropped: [...config.onlyTlc, ...new Set(ofKind('other').map(({ name }) => `the temporal part of PROPERTY ${name}`))],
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

function conjunctsOf(tokens: Tokens, within: Definition, definitions: Definitions): readonly Conjunct[] {
  const conjunct = (kind: Conjunct['kind'], some: Tokens, action?: Tokens): readonly Conjunct[] => {
    const formula = textOf(some, within, definitions);
    const step = action && textOf(action, within, definitions);
    return formula === undefined ? [OTHER] : [{ kind, formula, ...(step !== undefined && { action: step }) }];
  };
  if (!isTemporal(tokens, within, definitions)) return conjunct('initially', tokens);
  const form = formOf(tokens);
  if (form.kind === 'and') return form.parts.flatMap((part) => conjunctsOf(part, within, definitions));
  const called = form.kind === 'call' && form.args.length === 0 ? lookUp(form.name, within, definitions) : undefined;
  if (called !== undefined) return conjunctsOf(called.body, called, definitions);
  if (tokens[0]?.text === '(' && closing(tokens, 0) === tokens.length - 1) return conjunctsOf(tokens.slice(1, -1), within, definitions);
  const rest = tokens.slice(1);
  if (tokens[0]?.text !== '[]' || isTemporal(rest, within, definitions)) return [OTHER];
  const end = closing(rest, 0);
  const isOfSteps = rest[0]?.text === '[' && rest[end + 1]?.text.startsWith('_') === true;
  return isOfSteps ? conjunct('steps', rest, rest.slice(1, end)) : conjunct('always', rest);
}

const lookUp = (name: string, { instance }: Definition, { byName }: Definitions): Definition | undefined =>
  byName.get((instance?.prefix ?? '') + name);

function isTemporal(tokens: Tokens, within: Definition, definitions: Definitions, seen = new Set<Definition>()): boolean {
  let cases = 0;
  return tokens.some(({ text, kind }, at) => {
    if (text === 'CASE') cases++;
    if (TEMPORAL.test(text) || (text === '[]' && cases === 0)) return true;
    const name = tokens[at - 1]?.text === '!' ? `${tokens[at - 2]?.text}!${text}` : text;
    const used = kind === 'name' && tokens[at - 1]?.text !== '.' ? lookUp(name, within, definitions) : undefined;
    if (used === undefined || seen.has(used)) return false;
    seen.add(used);
    return isTemporal(used.body, used, definitions, seen);
  });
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
