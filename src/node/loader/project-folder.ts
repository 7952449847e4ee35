import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The nearest folder with a package.json, from this one upwards; the folder itself when there is none. */
export function projectFolder(from: string): string {
  for (let folder = from; dirname(folder) !== folder; folder = dirname(folder)) if (existsSync(join(folder, 'package.json'))) return folder;
  return from;
}
