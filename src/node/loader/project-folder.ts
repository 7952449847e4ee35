import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { up as findUp } from 'empathic/find';

/** The nearest folder with a package.json, from this one upwards; the folder itself when there is none. The root is no project. */
export function projectFolder(from: string): string {
  const folder = dirname(findUp('package.json', { cwd: from }) ?? '/');
  return dirname(folder) === folder ? from : folder;
}

/** The real path of the package that this directory would import. */
export function installedAt(name: string, directory: string): string | undefined {
  const path = findUp(join('node_modules', name), { cwd: directory });
  return path === undefined ? undefined : realpathSync(path);
}
