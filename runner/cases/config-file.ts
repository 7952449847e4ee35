/** Finds `kelpie-dst.config`. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const CONFIG_NAMES = ['ts', 'mts', 'js', 'mjs'].map((ending) => `kelpie-dst.config.${ending}`);

/** The config file of the project in which the command runs: the nearest folder with a package.json. */
export function configFile(directory = process.cwd()): string | undefined {
  for (let folder = directory; ; folder = dirname(folder)) {
    const found = CONFIG_NAMES.map((name) => join(folder, name)).find((path) => existsSync(path));
    if (found !== undefined || existsSync(join(folder, 'package.json')) || dirname(folder) === folder) return found;
  }
}
