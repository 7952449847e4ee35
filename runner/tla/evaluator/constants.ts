/** Reads the section `CONSTANTS` of a configuration. */
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { TlaConfig } from '../model-checkers/tla-config.js';
import { type Atoms, unquoted } from './atoms.js';
import { setOf } from './collections.js';
import { EvaluationError, type Value } from './values.js';

/** `N = 3`, `Limit <- Other`, or either with `[Module]` behind its sign. */
export type Assignment = { readonly name: string; readonly module: string | undefined } & (
  | { readonly value: Value }
  | { readonly other: string }
);

const TOKEN = /"(?:[^"\\]|\\.)*"|<-|-?\w+|\S/g;

/** Throws ModelCheckError. */
export function assignmentsOf({ constants, quotedNames }: TlaConfig, configName: string, atoms: Atoms): readonly Assignment[] {
  const tokens: string[] = [...(constants.join('\n').match(TOKEN) ?? [])];
  const wrong = (message: string): ModelCheckError => new ModelCheckError('config', `${configName}: ${message}`);
  const skip = (text: string): boolean => tokens[0] === text && tokens.shift() !== undefined;

  function valueOf(name: string): Value {
    const token = tokens.shift() ?? '';
    if (token.startsWith('"')) return atoms.string(unquoted(token), quotedNames?.includes(unquoted(token)) === true ? 'named' : 'string');
    if (/^\d+$/.test(token) || (quotedNames !== undefined && /^-\d+$/.test(token))) return Number(token);
    if (token.startsWith('-')) throw wrong(`${name} gets a negative number, which TLC cannot read; define it in the module`);
    if (token === 'TRUE' || token === 'FALSE') return token === 'TRUE';
    if (/^\w+$/.test(token)) return atoms.modelValue(token);
    const members: Value[] = [];
    if (token === '{' && tokens[0] !== '}')
      do members.push(valueOf(name));
      while (skip(','));
    if (token !== '{' || !skip('}'))
      throw wrong(
        `cannot read the value of ${name}; it must be a number, a string, a Boolean, a model value or a set. For others, write ${name} <- Definition`,
      );
    try {
      return setOf(members);
    } catch (error) {
      throw error instanceof EvaluationError ? wrong(`in the value of ${name}, ${error.message}`) : error;
    }
  }

  const assignments: Assignment[] = [];
  for (let name = tokens.shift(); name !== undefined; name = tokens.shift()) {
    if (tokens[0] === '(')
      throw new ModelCheckError(
        'unsupported',
        `${configName}: the embedded model checker lacks values for single arguments, as in ${name}(...) = ...`,
      );
    const isReplaced = skip('<-');
    if (!isReplaced && !skip('=')) throw wrong(`'${name}' needs = and a value, or <- and a definition`);
    const module = skip('[') ? tokens.splice(0, 2)[0] : undefined;
    assignments.push({ name, module, ...(isReplaced ? { other: tokens.shift() ?? '' } : { value: valueOf(name) }) });
  }
  return assignments;
}
