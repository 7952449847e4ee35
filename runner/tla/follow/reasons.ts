/** The words for why a spec does not allow a step. The evaluator and TLC find the same reasons. */
import type { LoggedStep } from '../../../src/core/mapping.js';
import { cut, isObject } from '../../../src/core/values.js';
import type { SourceModule } from './definitions.js';
import { type Reason, valueText } from './follow.js';
import type { FollowedSpec } from './followed-spec.js';
import { oneLineOf, parametersOf, placeOf, type Tokens } from './formula.js';
import { sentenceOf, sentenceOfDefinition } from './sentences.js';

const TEXT_LENGTH_MAX = 200;
const STATE_LENGTH_MAX = 1_200;

export const withState = (reason: Reason, state: string): Reason => ({ ...reason, state: cut(state, STATE_LENGTH_MAX) });

export const noSuchStep = ({ next }: FollowedSpec): Reason => ({ why: `${next.trim()} has no such step; check its arguments` });

export function notOffered({ action = '', args = [] }: LoggedStep, spec: FollowedSpec): Reason {
  const isExact = args.length === spec.byName.get(action)?.parameters.length && !args.some(isObject);
  return isExact ? { ...noSuchStep(spec), isNotOffered: true } : { why: `${spec.next.trim()} offers ${action} no such arguments` };
}

export function falseConjunct(
  tokens: Tokens,
  file: SourceModule,
  { action = '', args = [] }: LoggedStep,
  spec: FollowedSpec,
  text = oneLineOf(tokens),
): Reason {
  const definition = spec.byName.get(action);
  const sentence = definition?.file.module === file.module ? sentenceOf(tokens, definition, spec) : undefined;
  return {
    why: `${cut(text, TEXT_LENGTH_MAX)} is false (${placeOf(tokens, file)})`,
    sentence: sentence?.replaceAll(/\{(\w+)\}/g, (all, name: string) => {
      const arg = args[definition === undefined ? -1 : parametersOf(definition).indexOf(name)] ?? all;
      return typeof arg === 'string' ? arg : valueText(arg);
    }),
  };
}

/** @param shown the value that the spec has */
export const differingValue = (variable: string, logged: unknown, shown: string): Reason => ({
  why: `it has ${variable} = ${cut(valueText(logged), TEXT_LENGTH_MAX)}, and the spec ${variable} = ${cut(shown, TEXT_LENGTH_MAX)}`,
});

/** For an invariant or a property. */
export function violatedRequirement(name: string, spec: FollowedSpec): Reason {
  const definition = spec.byName.get(name);
  const place = definition === undefined ? '' : ` (${placeOf(definition.body, definition.file)})`;
  return { why: `it violates ${name}${place}`, violated: name, sentence: definition && sentenceOfDefinition(definition) };
}
