/** The help and the catalogues as the build has written them. Loading the code that makes them takes several times as long as Node's start. */
import { existsSync, readFileSync } from 'node:fs';
import { configFile } from '../cases/config-file.js';

/** Holds pairs of arguments and their output. */
export const PREPARED_FILE = new URL('prepared-output.json', import.meta.url);

/** Undefined if the command has to run. */
export function preparedOutput(args: readonly string[]): string | undefined {
  // A project adds its own parts to the catalogues.
  const isFixed = args[0] === '--help' || (args[0] === 'list' && configFile() === undefined && args[1] !== 'scenarios');
  if (!isFixed || !existsSync(PREPARED_FILE)) return undefined;
  const pairs = JSON.parse(readFileSync(PREPARED_FILE, 'utf8')) as readonly (readonly [readonly string[], string])[];
  return pairs.find(([known]) => JSON.stringify(known) === JSON.stringify(args))?.[1];
}
