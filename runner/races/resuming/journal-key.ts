/** The secret of a journal, which holds responses and rows. Only who has the credentials of the search can read it. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isEnvFile } from '../../../src/node/env-files.js';
import { namedVariables, ownModules } from '../../campaigns/input-record.js';

/** Made of all that can bring credentials into a run: the description, the variables that it names, and the files of variables. Call it after loading. */
export function keyOf(directories: readonly string[]): Buffer {
  const envFiles = [...new Set(directories)]
    .flatMap((directory) => readdirSync(directory).flatMap((name) => (isEnvFile(name) ? join(directory, name) : [])))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true);
  const contents = [...ownModules(), ...envFiles].toSorted().map((path) => readFileSync(path, 'utf8'));
  const values = namedVariables().map((name) => process.env[name]);
  return createHash('sha256')
    .update(JSON.stringify([contents, values]))
    .digest();
}
