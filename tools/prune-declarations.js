/** The compiler writes a declaration file for every source. Users can reach only those that the declarations of an entry import. */
import { existsSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Any quoted relative module, so that no form of import is missed. One in a comment can only keep a file too many. */
const RELATIVE_MODULE = /['"](\.\.?\/[^'"\n]+)\.js['"]/g;

/**
 * Deletes the declarations that no entry reaches, and the directories that are then empty.
 * @param {string} out the directory of the build.
 * @param {readonly string[]} entries declaration files, relative to `out`.
 * @returns {void}
 */
export function pruneDeclarations(out, entries) {
  const reached = new Set(entries.map((entry) => join(out, entry)));
  for (const path of reached) {
    for (const [, name] of readFileSync(path, 'utf8').matchAll(RELATIVE_MODULE)) {
      const target = join(dirname(path), `${name}.d.ts`);
      if (existsSync(target)) reached.add(target);
    }
  }
  keepOnly(reached, out);
}

/**
 * @param {ReadonlySet<string>} reached
 * @param {string} directory
 * @returns {void}
 */
function keepOnly(reached, directory) {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) keepOnly(reached, path);
    else if (path.endsWith('.d.ts') && !reached.has(path)) rmSync(path);
  }
  if (readdirSync(directory).length === 0) rmdirSync(directory);
}
