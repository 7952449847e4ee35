/** What must stay the same for the runs of a stopped search to count in the next one. A run from before a change would be a false pass. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { isEnvFile } from '../../../../src/node/env-files.js';
import { isPackaged } from '../../../../src/node/loader/resolution.js';
import { bundledFiles } from '../../../cases/bundle.js';
import { firstDifference, type Identity } from '../sharing/identity.js';

/** The lock file stands for the packages. */
const NO_INPUT = /^(?:node_modules|\.git|\.idea|\.vscode|coverage|\.DS_Store|\.gitignore)$|\.(?:log|out|md|swp|accepted\.json)$/;
/** The stamp of a file that may take the command's output. */
const EMPTY = 'empty';
const FILES_MAX = 200_000;

export interface Inputs {
  readonly identity: Identity;
  /** The size and the time of each file of the project, by its path. */
  readonly files: Readonly<Record<string, string>>;
}

function stampOf(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() !== true) return undefined;
  return stats.size === 0 && !isEnvFile(basename(path)) ? EMPTY : `${stats.size} ${stats.mtimeMs}`;
}

function entriesOf(directory: string): readonly { readonly name: string; isDirectory(): boolean }[] {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch {
    // No run can read it either, as with the volume of a container.
    return [];
  }
}

function hasResults(directory: string): boolean {
  try {
    return 'acceptedFile' in (JSON.parse(readFileSync(join(directory, 'report.json'), 'utf8')) as object);
  } catch {
    return false;
  }
}

/** Throws for a project that is too large. @param out the directory of the results */
export function filesIn(root: string, out: string): Inputs['files'] {
  const files = new Map<string, string>();
  const directories = [root];
  for (const directory of directories) {
    for (const entry of entriesOf(directory)) {
      const path = join(directory, entry.name);
      const isResult = path === resolve(out) || (basename(directory) === '.kelpie-dst' && entry.name !== 'recording');
      if (isResult || NO_INPUT.test(entry.name)) continue;
      // Another shard or search may have its results there.
      if (entry.isDirectory() && !hasResults(path)) directories.push(path);
      const stamp = stampOf(path);
      if (stamp !== undefined) files.set(path, stamp);
    }
    if (files.size + directories.length > FILES_MAX) throw new Error(`the project has more than ${FILES_MAX} files`);
  }
  return Object.fromEntries(files);
}

/** Names the first thing that differs. A new file counts too, since a service may look for one such as `.env`. */
export function changeSince(before: Inputs, { files, identity }: Inputs): string | undefined {
  const differs = (path: string): boolean => (before.files[path] ?? files[path]) !== EMPTY && before.files[path] !== files[path];
  const file = Object.keys({ ...before.files, ...files }).find(differs);
  return file === undefined ? firstDifference(before.identity, identity) : `'${relative('.', file)}'`;
}

/** The inputs with the files that take the output of a later command. */
export const withOutputs = (before: Inputs, now: Inputs): Inputs => ({ ...before, files: { ...now.files, ...before.files } });

/** Made of all that can bring credentials into a run: the description, the variables that it names, and the files of variables. Call it after loading. */
export function keyOf({ files }: Inputs): Buffer {
  const modules = [...bundledFiles()].filter((path) => !isPackaged(path) && existsSync(path));
  const read = (paths: readonly string[]): string =>
    paths
      .toSorted()
      .map((path) => readFileSync(path, 'utf8'))
      .join('\n');
  const code = read(modules);
  const values = (code.match(/\b[A-Za-z]\w+/g) ?? []).map((name) => process.env[name]);
  const variables = read(Object.keys(files).filter((path) => isEnvFile(basename(path))));
  return createHash('sha256')
    .update(JSON.stringify([code, values, variables]))
    .digest();
}
