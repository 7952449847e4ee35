/**
 * No command replaces a file that kelpie-dst has not written, unless the user has named that very file. Files are known by their mark, since
 * directories are copied between machines and outlast upgrades.
 */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { hasMark } from '../../reports/own-mark.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isOfEarlierRelease } from '../stored/unmarked-files.js';

/** An earlier trace module is recognized behind the user's spec. */
const HEAD_BYTES = 1 << 20;

function headOf(path: string): string {
  const head = Buffer.alloc(HEAD_BYTES);
  const file = openSync(path, 'r');
  try {
    return head.toString('utf8', 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}

/** False if there is nothing to lose. What cannot be read cannot be replaced either, and writing says why. */
export function isForeign(path: string): boolean {
  try {
    const head = statSync(path).isFile() ? headOf(path) : '';
    return head !== '' && !hasMark(head) && !isOfEarlierRelease(head);
  } catch {
    return false;
  }
}

/** For files whose names a command has chosen. Throws UsageError. */
export function refuseForeign(...paths: readonly string[]): void {
  const path = paths.find(isForeign);
  if (path === undefined) return;
  throw new UsageError(`'${exact(path)}' would be replaced, but kelpie-dst has not written it; move it, or name another place with --out`);
}
