/** Finds `kelpie-dst.config`. */
import { any as findAny } from 'empathic/find';

export const CONFIG_NAMES = ['ts', 'mts', 'js', 'mjs'].map((ending) => `kelpie-dst.config.${ending}`);

/** The config file of the project in which the command runs: the nearest folder with a package.json. */
export function configFile(directory = process.cwd()): string | undefined {
  const found = findAny([...CONFIG_NAMES, 'package.json'], { cwd: directory });
  return found?.endsWith('package.json') === true ? undefined : found;
}
