/** `fs.realpath` of recent versions of Node follows `..` as the operating system does. Earlier ones remove it first, with the name before it. */
import { realpathSync } from 'node:fs';
import { posix } from 'node:path';
import { unguarded } from '../../sim/guard/gate.js';

let normalizes: boolean | undefined;

function ignoresMissingName(): boolean {
  try {
    realpathSync('/kelpie-dst-no-such-directory/..');
    return true;
  } catch {
    return false;
  }
}

/** The names of an absolute path, as `fs.realpath` of this Node visits them. */
export function namesToFollow(path: string): string[] {
  normalizes ??= unguarded(ignoresMissingName);
  const names = (normalizes ? posix.normalize(path) : path).split('/');
  return names.filter((name) => name !== '' && name !== '.');
}
