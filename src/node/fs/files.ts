/** The module `fs` of a process: files on the simulated disk of its host. What it writes to the descriptors 1 and 2 goes to the log of the host. */
import type fs from 'node:fs';
import { resolve } from 'node:path';
import type { RunningProcess } from '../../core/environment.js';
import type { Session } from '../../sim/disk/session.js';
import type { LowerDirectory } from '../../sim/disk/tree.js';
import { WORKING_DIRECTORY } from '../loader/places.js';
import { simulatedFs } from './simulated-fs.js';

/** Puts a read-only layer under a directory of the host's disk, unless it has one. */
export function mount({ platform }: RunningProcess, path: string, lower: LowerDirectory): void {
  (platform.disk as Session).device.tree.mount(path.slice(1), lower);
}

/** @param files on the disk before the first program of the host runs, by paths that start in the working directory. */
export function filesOf(
  { platform }: RunningProcess,
  print: (text: string, stream: 'stdout' | 'stderr') => void,
  files: Readonly<Record<string, string | Uint8Array>> = {},
): typeof fs {
  return simulatedFs({
    disk: platform.disk,
    clock: platform.clock,
    workingDirectory: () => WORKING_DIRECTORY,
    installed: Object.fromEntries(Object.entries(files).map(([path, content]) => [resolve(WORKING_DIRECTORY, path), content])),
    print: (stream, bytes) => print(Buffer.from(bytes).toString(), stream),
  });
}
