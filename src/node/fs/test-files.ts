/** The real files that the function of a test can read, at their real paths. What it writes stays on its simulated disk. */
import { realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { posix } from 'node:path';
import type { RunningProcess } from '../../core/environment.js';
import type { Session } from '../../sim/disk/session.js';
import type { LowerDirectory } from '../../sim/disk/tree.js';
import { isWithin } from '../loader/places.js';
import { ProjectFiles } from '../loader/project-files.js';
import { projectFolder } from '../loader/project-folder.js';
import { mount, type Surroundings, usualSurroundings } from './files.js';

/** Each file is read once, so all runs of the test see the same. */
export class TestFiles {
  /** The absolute paths that its runs have made or changed, and not removed. */
  readonly written = new Set<string>();
  readonly #directory = process.cwd();
  readonly #layers: ReadonlyMap<string, LowerDirectory>;

  constructor(testDirectory: string) {
    // A simulated disk cannot have the paths of Windows.
    const roots = [this.#directory, projectFolder(testDirectory), tmpdir()].filter((path) => posix.isAbsolute(path));
    const outermost = roots.filter((path) => !roots.some((other) => other !== path && isWithin(path, other)));
    this.#layers = new Map(outermost.map((path) => [path, new ProjectFiles(realpathSync(path)).root]));
  }

  showTo(running: RunningProcess): Surroundings {
    (running.platform.disk as Session).device.tree.watchers.add(({ place }) => {
      if (place?.directory.entries.has(place.name) === true) this.written.add(place.path);
      else if (place !== undefined) this.written.delete(place.path);
    });
    for (const [path, layer] of this.#layers) mount(running, path, layer);
    return { ...usualSurroundings(), ...(this.#layers.size > 0 && { directory: this.#directory }) };
  }
}
