/** A guess at the very start of the program, which must not load any package. It only decides how V8 is tuned. */
import { configFile } from './config-file.js';
import { simulationFiles } from './simulation-files.js';

/** Whether the command line certainly runs one seed of a built-in scenario. */
export function runsOnlyKelpie(words: readonly string[]): boolean {
  const mayBeFile = (word: string): boolean => /[./\\]/.test(word);
  try {
    return words[0] === 'run' && !words.some(mayBeFile) && configFile() === undefined && simulationFiles().length === 0;
  } catch {
    // The command searches again, and says what is wrong.
    return false;
  }
}
