/** The files of a project as a read-only layer for the disks of hosts. A thread reads each once, so all of its runs see the same. */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { noteSecrets } from '../../core/secrets/known-secrets.js';
import type { LowerDirectory, LowerEntry } from '../../sim/disk/tree.js';
import { loading } from '../../sim/guard/gate.js';
import { isEnvFile, variablesIn } from '../env-files.js';
import { notePrivateValues } from '../ignored-files.js';
import { noteAbsentInput, noteInput } from '../real-inputs.js';
import { isWithin } from './places.js';
import type { Manner } from './resolution.js';

/** What tools write while they run. A program that listed these would differ from run to run. */
const CHANGING = /^(?:\.git|\.kelpie-dst|kelpie-dst-failures)$/;

const holdsPackages = (folder: string): boolean =>
  basename(folder) === 'node_modules' || (basename(folder).startsWith('@') && basename(dirname(folder)) === 'node_modules');

const filesRead = new Set<string>();

/** The real paths of the files that the programs of this thread have loaded or read. */
export const projectFilesRead = (): ReadonlySet<string> => filesRead;

/** Undefined unless asked for, because it would grow with every new name that the runs of a storm use. */
let pathsProbed: Set<string> | undefined;

/** From now on, the result gets the real paths of the directories that programs list, and of what they look for in vain. */
export const noteProbedPaths = (): ReadonlySet<string> => (pathsProbed ??= new Set());

/** The search for a module, with real paths. */
export interface Lookup {
  readonly specifier: string;
  readonly from: string;
  readonly manner: Manner;
  readonly found: string | undefined;
}

let lookups: Lookup[] | undefined;

/** From now on, the result gets each search for a module. */
export const noteLookups = (): readonly Lookup[] => (lookups ??= []);

export const noteLookup = (lookup: Lookup): void => void lookups?.push(lookup);

export function readProjectFile(real: string): Buffer {
  filesRead.add(real);
  noteInput(real);
  const content = readFileSync(real);
  if (isEnvFile(basename(real))) for (const [name, value] of variablesIn(content)) noteSecrets(name, value);
  notePrivateValues(real, content);
  return content;
}

class Folder implements LowerDirectory {
  readonly #path: string;
  /** Links may lead anywhere in here. */
  readonly #bound: string;
  readonly #entries = new Map<string, LowerEntry | undefined>();
  #names: ReadonlySet<string> | undefined;

  constructor(path: string, bound: string) {
    this.#path = path;
    this.#bound = bound;
  }

  names(): ReadonlySet<string> {
    pathsProbed?.add(this.#realPath());
    noteInput(this.#path);
    return this.#shown();
  }

  #realPath(): string {
    return this.#tried(() => realpathSync(this.#path)) ?? this.#path;
  }

  #shown(): ReadonlySet<string> {
    // Beside packages there are caches, whose names begin with a dot. Prisma generates a package there, which reads its own files.
    const isShown = (name: string): boolean => !CHANGING.test(name) && !(holdsPackages(this.#path) && /^\.(?!(?:pnpm|prisma)$)/.test(name));
    this.#names ??= new Set(this.#tried(() => readdirSync(this.#path).filter(isShown).sort()));
    return this.#names;
  }

  entry(name: string): LowerEntry | undefined {
    if (!this.#shown().has(name)) {
      // Caches are hidden, and change.
      if (!name.startsWith('.') || !(holdsPackages(this.#path) || CHANGING.test(name))) noteAbsentInput(join(this.#path, name));
      return void pathsProbed?.add(join(this.#realPath(), name));
    }
    if (!this.#entries.has(name))
      this.#entries.set(
        name,
        this.#tried(() => this.#read(name)),
      );
    return this.#entries.get(name);
  }

  #read(name: string): LowerEntry | undefined {
    const path = join(this.#path, name);
    const real = realpathSync(path);
    const status = statSync(real);
    // A package manager links packages from elsewhere. Any other link that leaves the project is not followed, nor one that makes a circle.
    const isPackage = status.isDirectory() && (name === 'node_modules' || holdsPackages(this.#path));
    if (isPackage) return new Folder(path, isWithin(real, this.#bound) ? this.#bound : real);
    if (!isWithin(real, this.#bound) || isWithin(realpathSync(this.#path), real)) return undefined;
    if (status.isDirectory()) return new Folder(path, this.#bound);
    return status.isFile() ? readProjectFile(real) : undefined;
  }

  /** A broken link and a file without permission do not exist. */
  #tried<T>(read: () => T): T | undefined {
    return loading(() => {
      try {
        return read();
      } catch (error) {
        if (['ENOENT', 'EACCES', 'EPERM', 'ELOOP'].includes(String((error as NodeJS.ErrnoException).code))) return undefined;
        throw error;
      }
    });
  }
}

export class ProjectFiles {
  readonly root: LowerDirectory;
  readonly #packages = new Map<string, LowerDirectory>();

  constructor(root: string) {
    this.root = new Folder(root, root);
  }

  /** A package that lies outside the project, by its real path. */
  package(folder: string): LowerDirectory {
    const known = this.#packages.get(folder) ?? new Folder(folder, folder);
    this.#packages.set(folder, known);
    return known;
  }
}
