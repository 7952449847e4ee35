/** The module `fs` of a process: files on the simulated disk of its host. */
import type fs from 'node:fs';
import { posix } from 'node:path';
import type { ProgramOptions, RunningProcess } from '../../core/environment.js';
import type { Session } from '../../sim/disk/session.js';
import type { LowerDirectory } from '../../sim/disk/tree.js';
import { WORKING_DIRECTORY } from '../loader/places.js';
import { refusalOf } from '../refusals.js';
import { UMASK } from './contents.js';
import { type FsProcess, simulatedFs } from './simulated-fs.js';

/** What a process can change about its use of files. Its threads share it, and its children start with a copy. */
export interface Surroundings {
  directory: string;
  umask: number;
}

export const usualSurroundings = (): Surroundings => ({ directory: WORKING_DIRECTORY, umask: UMASK });

/** Puts a read-only layer under a directory of the host's disk, unless it has one. */
export function mount({ platform }: RunningProcess, path: string, lower: LowerDirectory): void {
  (platform.disk as Session).device.tree.mount(path.slice(1), lower);
}

interface FilesOptions extends Pick<FsProcess, 'print' | 'readInput'> {
  readonly surroundings?: Surroundings;
  readonly files?: ProgramOptions['files'];
}

export function filesOf(
  running: RunningProcess,
  { surroundings = usualSurroundings(), files = {}, ...streams }: FilesOptions = {},
): typeof fs {
  (running.platform.disk as Session).poolMicros = running.poolMicros;
  return simulatedFs({
    ...streams,
    disk: running.platform.disk,
    clock: running.platform.clock,
    workingDirectory: () => surroundings.directory,
    umask: () => surroundings.umask,
    randomBytes: (length) => running.ambient.random.bytes(length),
    hold: (resource) => running.hold(resource),
    refusal: (api) => refusalOf(running, api),
    installed: Object.fromEntries(Object.entries(files).map(([path, content]) => [posix.resolve(WORKING_DIRECTORY, path), content])),
  });
}
