/** Puts the files of a program on the disk of its host. Another version replaces them as a deployment does, and leaves the data. */
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Attached } from '../core/attached.js';
import type { ProgramOptions, RunningProcess } from '../core/environment.js';
import type { NodeId } from '../core/ports.js';
import { UsageError } from '../core/usage-error.js';
import type { Session } from '../sim/disk/session.js';
import { mount } from './fs/files.js';
import type { EntryFile } from './loader/entry-file.js';
import { WORKING_DIRECTORY } from './loader/places.js';
import { notingReads } from './loader/read-files.js';

type Files = NonNullable<ProgramOptions['files']>;

interface Installation {
  /** Of the project that the disk shows. */
  root: string;
  /** For each host of the machine, its latest option `files`, and the latest content that any of its versions gave each path. */
  readonly hosts: Map<NodeId, { readonly given: Files; readonly contents: Files }>;
}

const installations = new Attached<object, Installation>();

/** Throws UsageError if a host joins a machine that has another project. */
export function installProgram(running: RunningProcess, { project }: EntryFile, files: Files = {}): void {
  const { node, disk } = running.platform;
  const { device } = disk as Session;
  const installation: Installation = installations.get(device) ?? { root: project.places.root, hosts: new Map() };
  installations.set(device, installation);
  const earlier = installation.hosts.get(node);
  const lower = notingReads(running, WORKING_DIRECTORY, project.files.root);
  if (installation.root !== project.places.root) {
    if (earlier === undefined) {
      throw new UsageError(
        `host '${node}' cannot share machine '${running.node}', whose ${WORKING_DIRECTORY} is another project; leave its option 'machine' out`,
      );
    }
    installation.root = project.places.root;
    device.tree.remount(WORKING_DIRECTORY.slice(1), lower);
  }
  mount(running, WORKING_DIRECTORY, lower);
  if (earlier?.given === files) return;
  for (const [path, content] of Object.entries(files)) {
    const isChanged = earlier !== undefined && !isDeepStrictEqual(earlier.contents[path], content);
    if (isChanged) uninstallFile(running, path);
  }
  installation.hosts.set(node, { given: files, contents: { ...earlier?.contents, ...files } });
}

/** Removes a file of the option `files`, so that the process that is starting gets it from that option again. */
export function uninstallFile({ platform }: RunningProcess, path: string): void {
  (platform.disk as Session).device.tree.uninstall(posix.resolve(WORKING_DIRECTORY, path).slice(1));
}
