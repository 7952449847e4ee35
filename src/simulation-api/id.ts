/** The id of a simulation, by which commands and cases name it. */
import { UsageError } from '../core/usage-error.js';

const wordsIn = (name: unknown, word: RegExp): string =>
  typeof name === 'string' ? (name.toLowerCase().match(word)?.join('-') ?? '') : '';

/** The Latin letters and the digits of its name, or else its words in any script. Throws UsageError for a name without any. */
export function idOf(name: string): string {
  const id = wordsIn(name, /[a-z0-9]+/g) || wordsIn(name, /[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/gu);
  if (id === '') throw new UsageError(`a simulation needs a name with letters or digits, not '${name}'`);
  return id;
}
