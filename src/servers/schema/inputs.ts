/** What a migration program has read of its project. It is kept with the data that the program made, which is reused only while all is unchanged. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { FileTree } from './data-cache.js';

const ENTRY = 'kelpie-dst-inputs.json';

/** Of the content of a file, or the names in a directory. Empty if there is nothing to read. */
export function digestOf(path: string): string {
  try {
    const content = statSync(path).isDirectory() ? readdirSync(path).sort().join('/') : readFileSync(path);
    return createHash('sha256').update(content).digest('hex');
  } catch {
    return '';
  }
}

export const withInputs = (data: FileTree, paths: readonly string[]): FileTree =>
  new Map([...data, [ENTRY, Buffer.from(JSON.stringify(paths.map((path) => [path, digestOf(path)])))]]);

export function hasSameInputs(data: FileTree): boolean {
  const saved = data.get(ENTRY);
  if (saved === undefined) return false;
  const inputs = JSON.parse(new TextDecoder().decode(saved)) as readonly (readonly [path: string, digest: string])[];
  return inputs.every(([path, digest]) => digestOf(path) === digest);
}
