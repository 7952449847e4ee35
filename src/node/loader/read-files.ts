/** Tells a run which files of the project its programs read, so that a replay can name the one that has changed. Packages are left out. */
import { createHash } from 'node:crypto';
import type { RunningProcess } from '../../core/environment.js';
import type { LowerDirectory } from '../../sim/disk/tree.js';
import { WORKING_DIRECTORY } from './places.js';

/** Enough to notice a change. Case files are shared, and a file such as `.env` may hold secrets. */
const DIGEST_LENGTH = 8;

export function noteRead(process: RunningProcess, path: string, content: string | Uint8Array): void {
  if (!path.startsWith(`${WORKING_DIRECTORY}/`) || path.includes('/node_modules/')) return;
  process.reads(path.slice(WORKING_DIRECTORY.length + 1), () => createHash('sha256').update(content).digest('hex').slice(0, DIGEST_LENGTH));
}

export const notingReads = (process: RunningProcess, path: string, lower: LowerDirectory): LowerDirectory => ({
  names: () => lower.names(),
  entry(name) {
    const entry = lower.entry(name);
    if (entry instanceof Uint8Array) noteRead(process, `${path}/${name}`, entry);
    return entry === undefined || entry instanceof Uint8Array ? entry : notingReads(process, `${path}/${name}`, entry);
  },
});
