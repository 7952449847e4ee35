/**
 * Writes the module with which TLC follows instances. It extends the unchanged spec. Each first state chooses an instance, and each step must
 * be its next one. TLC prints a line when it reaches the end of an instance, so a module that does nothing accepts nothing.
 *
 * TLC's parser takes about 0.1 ms for each expression. So distinct values are listed once, and an instance is a string of their numbers.
 * Here, `$` begins a name of the generated module. It becomes a prefix that the spec does not use.
 */
import type { Model } from '../../../src/core/tla.js';
import { NO_STEP, STATES_MAX, stepsOf } from './follow.js';
import { callText } from './formula.js';
import { literalOf, VALUE_OPERATORS } from './logged-values.js';
import { type Follower, modelValueName, type Shape, shapedStep, valueCount } from './shapes.js';
import { waysTo } from './ways.js';

export interface Search {
  /** Hidden steps in a row. */
  readonly hiddenMax: number;
  /** Prints how far each instance gets. */
  readonly showsProgress: boolean;
  /** Formulas that print why the last step of each instance fails. They replace that step. */
  readonly probe?: Probe;
}

export interface Probe {
  /** `values` are the names of the step's values. Adds the operators that it needs to `definitions`. */
  step(shape: Shape, values: readonly string[], definitions: Set<string>): string;
  readonly init: string;
}

export interface FollowModule {
  readonly model: Model;
  /** What `$` has become. */
  readonly prefix: string;
  /** The number of steps before this position in the string of an instance. */
  stepsBefore(instance: number, position: number): number;
}

/** Begins the lines that TLC prints for us. */
export const MARK = 'kelpie-dst';

const DIGITS = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

function digitsOf(number: number, width: number): string {
  let digits = '';
  for (let rest = number; digits.length < width; rest = Math.floor(rest / DIGITS.length)) digits = DIGITS[rest % DIGITS.length] + digits;
  return digits;
}

const widthOf = (count: number): number => (count <= DIGITS.length ? 1 : 1 + widthOf(Math.ceil(count / DIGITS.length)));

function numberOf<Key>(numbers: Map<Key, number>, key: Key): number {
  if (!numbers.has(key)) numbers.set(key, numbers.size);
  return numbers.get(key) ?? 0;
}

/** The instances as strings. A step is the number of its shape, and then those of its values. */
function encoded(instances: readonly string[], follower: Follower) {
  const shapes = new Map<string, number>();
  const values = new Map<string, number>();
  const numbered = new Map<string, readonly number[]>();
  const lines = instances.map((instance) => instance.split('\n'));
  for (const line of lines.flat()) {
    if (numbered.has(line)) continue;
    const steps = stepsOf(line).map((step) => shapedStep(step, follower));
    const shape = numberOf(shapes, JSON.stringify(steps.map((step) => step.shape)));
    numbered.set(line, [shape, ...steps.flatMap((step) => step.values.map((value) => numberOf(values, value)))]);
  }
  const shapeWidth = widthOf(shapes.size);
  const valueWidth = widthOf(values.size);
  const codes = new Map(
    [...numbered].map(([line, numbers]) => [line, numbers.map((one, at) => digitsOf(one, at === 0 ? shapeWidth : valueWidth)).join('')]),
  );
  return {
    shapes: [...shapes.keys()].map((text) => JSON.parse(text) as readonly Shape[]),
    values: [...values.keys()],
    codes: lines.map((some) => some.map((line) => codes.get(line) ?? '')),
    shapeWidth,
    valueWidth,
  };
}

/** The action of a step. @param callee replaces the action, and has its parameters */
export function actionFormula(
  shape: Shape,
  values: readonly string[],
  follower: Follower,
  definitions: Set<string>,
  callee?: string,
): string {
  const { action, args } = shape;
  if (action === NO_STEP) return 'UNCHANGED $vars';
  if (action === undefined) return '(UNCHANGED $vars \\/ $SpecNext)';
  if (args !== 'matched') return callText(callee ?? action, values.slice(0, args));
  const name = `$Way_${(callee ?? action).replaceAll(/\W/g, '_')}`;
  const ways = waysTo(action, follower.spec, name, callee);
  for (const definition of [...(ways?.definitions ?? []), `${name}($logged) == ${ways?.formula}`]) definitions.add(definition);
  return `${name}(${values[0]})`;
}

export const stateFormulas = ({ variables }: Shape, values: readonly string[]): readonly string[] =>
  variables.map((name, at) => `$AllFit(<<${name}'>>, <<${values.at(at - variables.length)}>>)`);

function stepFormula(shape: Shape, values: readonly string[], follower: Follower, definitions: Set<string>): string {
  // `Next` also sets the variables that an inner action leaves to it, and limits the arguments.
  const next = shape.needsNext ? ['$SpecNext'] : [];
  return [actionFormula(shape, values, follower, definitions), ...next, ...stateFormulas(shape, values)].join(' /\\ ');
}

const allOf = (formulas: readonly string[]): string => ['TRUE', ...formulas.map((formula) => `(${formula})`)].join(' /\\ ');

/** @param instances the `lines` of each */
export function followModule(follower: Follower, instances: readonly string[], names: readonly string[], search: Search): FollowModule {
  const { spec, hidden, isExact } = follower;
  const { shapes, values, codes, shapeWidth, valueWidth } = encoded(instances, follower);
  const definitions = new Set<string>();
  const { probe } = search;

  const cases = shapes.map((alternatives, number) => {
    let count = 0;
    const formulas = alternatives.map((shape) => {
      const own = Array.from({ length: valueCount(shape) }, () => `$v${count++}`);
      return { taken: stepFormula(shape, own, follower, definitions), probed: probe?.step(shape, own, definitions) };
    });
    const width = shapeWidth + count * valueWidth;
    const taken = `(${formulas.map((one) => `(${one.taken})`).join(' \\/ ')}) /\\ $at' = $at + ${width}`;
    const probed = formulas.map((one) => `(${one.probed} /\\ FALSE)`).join(' \\/ ');
    const body = probe === undefined ? taken : `IF $at + ${width} = $Seq!Len($Run) THEN ${probed} ELSE ${taken}`;
    // A quantifier evaluates a value once, and before the step.
    const bound = Array.from({ length: count }, (_, at) => `$v${at} \\in {$Value($at + ${shapeWidth + at * valueWidth})}`);
    return `$shape = "${digitsOf(number, shapeWidth)}" -> (${count === 0 ? '' : `\\E ${bound.join(', ')} : `}${body})`;
  });
  const hiddenSteps = hidden.map((action) => {
    const { shape, values: none } = shapedStep({ action }, follower);
    return `(${stepFormula(shape, none, follower, definitions)})`;
  });
  const digit = (at: number): string =>
    `$Digit[$Seq!SubSeq($Run, $from + ${at + 1}, $from + ${at + 1})] * ${DIGITS.length ** (valueWidth - at - 1)}`;
  const print = (what: string, ...rest: string[]): string => `$TLC!PrintT(<<${[`"${MARK}"`, '$run', `"${what}"`, ...rest].join(', ')}>>)`;
  const modelValues = [...spec.modelValues].map(modelValueName);
  const formulas = (some: readonly { readonly formula: string }[]): readonly string[] => some.map(({ formula }) => formula);
  // The register of an instance counts its states, and is -1 when it is accepted.
  const mayGoOn = `IF $TLC!TLCGet($run) < 0 THEN FALSE ELSE IF $TLC!TLCGet($run) >= ${STATES_MAX} + $Seq!Len($Run) THEN ${print('states')} /\\ $TLC!TLCSet($run, -1) /\\ FALSE ELSE $TLC!TLCSet($run, $TLC!TLCGet($run) + 1)`;

  const source = `---- MODULE $${spec.model.module} ----
EXTENDS ${spec.model.module}, Integers
$Seq == INSTANCE Sequences
$Sets == INSTANCE FiniteSets
$TLC == INSTANCE TLC
${modelValues.length === 0 ? '' : `CONSTANTS ${modelValues.join(', ')}`}
VARIABLES
    $run,    \\* the instance that is followed
    $at,     \\* the position of its next step
    $hidden  \\* hidden steps since the last logged one
$Nulls == ${literalOf({ $set: spec.nulls }, () => undefined)}
${VALUE_OPERATORS}
${spec.operators.join('\n')}
$Names == ${literalOf({ $set: names }, () => undefined)}
$Values == <<
${values.join(',\n')}
>>
$Runs == <<
${codes.map((steps) => `"${steps.join('')}"`).join(',\n')}
>>
$Run == $Runs[$run]
$Digits == "${DIGITS}"
$Digit == $TLC!TLCEval([$d \\in {$Seq!SubSeq($Digits, $i, $i) : $i \\in 1..${DIGITS.length}} |-> (CHOOSE $i \\in 1..${DIGITS.length} : $Seq!SubSeq($Digits, $i, $i) = $d) - 1])
$Value($from) == $Values[1 + ${Array.from({ length: valueWidth }, (_, at) => digit(at)).join(' + ')}]

$vars == <<${spec.variables.join(', ')}>>
$SpecNext == ${spec.next}
$Invariants == ${allOf(formulas(spec.invariants))}
$Allowed == IF $Invariants' /\\ ${allOf(formulas(spec.actionProperties))} THEN TRUE ELSE FALSE
$Reached($part, $shown) == ${print('reached', '$part', '$shown')}
${[...definitions].join('\n')}

$Step == \\E $shape \\in {$Seq!SubSeq($Run, $at + 1, $at + ${shapeWidth})} : CASE
${cases.join('\n[] ')}

$Hidden == ${['FALSE', ...hiddenSteps].join(' \\/ ')}

$Init == (${spec.init}) /\\ $run \\in DOMAIN $Runs /\\ $at = 0 /\\ $hidden = 0 /\\ $TLC!TLCSet($run, 0)
/\\ ${probe?.init ?? 'TRUE'} /\\ IF $Invariants /\\ ${allOf(formulas(spec.initially))} THEN TRUE ELSE FALSE

$Next == ${search.showsProgress ? print('at', '$at') : 'TRUE'} /\\ (${isExact ? 'TRUE' : mayGoOn})
/\\ IF $at = $Seq!Len($Run) THEN ${print('end')} /\\ $TLC!TLCSet($run, -1) /\\ FALSE
ELSE $run' = $run /\\ (($Step /\\ $hidden' = 0 /\\ $Allowed)
\\/ ($Hidden /\\ $at' = $at /\\ $hidden' = $hidden + 1 /\\ $Allowed /\\ IF $hidden < ${search.hiddenMax} THEN TRUE ELSE ${print('hidden')} /\\ FALSE))

$View == <<$vars, $run, $at>>
====
`;
  const constants = [...spec.constants, ...[...spec.modelValues].map((name) => `${modelValueName(name)} = ${name}`)];
  const config = ['INIT $Init', 'NEXT $Next', ...(hidden.length === 0 ? [] : ['VIEW $View']), 'CHECK_DEADLOCK FALSE'];
  if (constants.length > 0) config.push('CONSTANTS', ...constants);
  const others = [spec.model, ...(spec.model.others ?? [])].map(({ module, source: text }) => ({ module, source: text }));
  const prefix = prefixBeside(others);
  const named = (text: string): string =>
    text.replaceAll(/("(?:[^"\\\n]|\\.)*")|\$(?=[A-Za-z])/g, (_, string?: string) => string ?? prefix);
  return {
    prefix,
    model: {
      module: prefix + spec.model.module,
      source: named(source),
      configName: spec.model.configName,
      config: named(`${config.join('\n')}\n`),
      others,
    },
    stepsBefore(instance, position) {
      let length = 0;
      const steps = codes[instance] ?? [];
      const next = steps.findIndex((code) => (length += code.length) > position);
      return next < 0 ? steps.length : next;
    },
  };
}

function prefixBeside(modules: readonly { readonly source: string }[]): string {
  let prefix = 'Trace';
  while (modules.some(({ source }) => new RegExp(`\\b${prefix}\\w`).test(source))) prefix += 'X';
  return prefix;
}
