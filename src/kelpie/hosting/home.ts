/** The home of a real node is its data directory, which it has locked. */
import { readdir, realpath, stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import { makePrivate } from '../../real/private-files.js';
import { digestOf } from '../agents/idempotency.js';
import type { Home } from '../runtime.js';

const DIGITS = 16;
/** They may have been created with other modes, or restored from a copy. */
const OWN_DIRECTORIES: readonly string[] = ['agents', 'sandboxes', 'suspended'];

/** Containers may have equal host names and paths, so the id also depends on when and where the directory was created. */
export async function homeIn(dataDirectory: string): Promise<Home> {
  makePrivate(dataDirectory, OWN_DIRECTORIES);
  const { ino, birthtimeMs } = await stat(dataDirectory);
  return {
    id: digestOf([hostname(), await realpath(dataDirectory), ino, birthtimeMs]).slice(0, DIGITS),
    // A node opens the log of its agents when it has registered.
    isUsed: (await readdir(dataDirectory)).includes('agents'),
  };
}
