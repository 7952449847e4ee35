/**
 * Paths and commands are useless unless they are exact. A local password is often the name of the project, and so part of many paths, so a
 * credential is not masked where it is only a part of one.
 */

/** A report prints its commands soon after it has made them. */
const KEPT_MAX = 2_000;
const PATH_LENGTH_MAX = 400;
const START_OF_PATH = /[^\s'"`()<>=,;]*$/;
const REST_OF_NAME = /^[^\s'"`()<>=,;:/\\]*/;

/** The latest comes last. */
const kept = new Set<string>();
let isFile: (path: string) => boolean = () => false;

/** Returns the path or command, and keeps masks out of it from now on. */
export function exact(text: string): string {
  kept.delete(text);
  kept.add(text);
  const [oldest = ''] = kept;
  if (kept.size > KEPT_MAX) kept.delete(oldest);
  return text;
}

/** The path of a file or directory that exists needs no call of `exact`. */
export function findFilesBy(exists: (path: string) => boolean): void {
  isFile = exists;
}

function isInKept(found: string, text: string, at: number): boolean {
  for (const whole of kept) {
    if (whole === found) continue;
    for (let offset = whole.indexOf(found); offset !== -1 && offset <= at; offset = whole.indexOf(found, offset + 1)) {
      if (text.startsWith(whole, at - offset)) return true;
    }
  }
  return false;
}

function isInPath(found: string, text: string, at: number): boolean {
  const end = at + found.length;
  const before = START_OF_PATH.exec(text.slice(Math.max(0, at - PATH_LENGTH_MAX), at))?.[0] ?? '';
  const rest = REST_OF_NAME.exec(text.slice(end, end + PATH_LENGTH_MAX))?.[0] ?? '';
  // A full stop ends the sentence.
  const path = before + found + rest.replace(/\.+$/, '');
  return (path !== found || /[/\\]/.test(text.charAt(end))) && isFile(path);
}

/** Whether what was found at this position of the text is a part of a longer path or command. */
export const isExactAt = (found: string, text: string, at: number): boolean => isInKept(found, text, at) || isInPath(found, text, at);
