/** The paths of a project's files as its programs see them: the same on every machine, wherever the project lies. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';

/** Where the project of a program is on its host. */
export const WORKING_DIRECTORY = '/app';

export const isWithin = (path: string, folder: string, separator: string = sep): boolean =>
  path === folder || path.startsWith(folder.endsWith(separator) ? folder : folder + separator);

interface Place {
  readonly real: string;
  readonly seen: string;
}

export class Places {
  /** The innermost first. */
  readonly #places: Place[] = [];

  /** @param root the real path of the project, without links */
  constructor(readonly root: string) {
    const packages = join(root, 'node_modules');
    if (existsSync(packages)) this.#places.push({ real: realpathSync(packages), seen: `${WORKING_DIRECTORY}/node_modules` });
    this.#places.push({ real: root, seen: WORKING_DIRECTORY });
    // Hoisted and linked packages lie above the project. `/up2` is the folder two levels above it.
    for (let folder = root, up = 1; dirname(folder) !== folder; up++) {
      folder = dirname(folder);
      this.#places.push({ real: folder, seen: `/up${up}` });
    }
  }

  /** Whether the path has more in common with the project than the root of the file system. Otherwise it may be a path of the host. */
  isNear(real: string): boolean {
    return this.#places.some((one) => dirname(one.real) !== one.real && isWithin(real, one.real));
  }

  seen(real: string): string {
    const place = this.#places.find((one) => isWithin(real, one.real));
    return place === undefined ? real : [place.seen, ...relative(place.real, real).split(sep)].filter((name) => name !== '').join('/');
  }

  /** Undefined for a path of the host that is no part of the project, such as `/tmp/x`. */
  real(seen: string): string | undefined {
    const place = this.#places.find((one) => isWithin(seen, one.seen, '/'));
    return place === undefined ? undefined : join(place.real, seen.slice(place.seen.length));
  }
}
