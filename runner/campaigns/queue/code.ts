/** A digest of the code that runs depend on. Machines can share a storm only when they run the same code. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sourceFiles } from '../../cases/simulation-files.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';
import { packageVersion } from '../../files/current-origin.js';
import { bundledFiles } from '../../cases/bundle.js';
import { projectFilesRead } from '../../../src/node/loader/project-files.js';
import { isPackaged } from '../../../src/node/loader/resolution.js';
import { isWithin } from '../../../src/node/loader/places.js';
import { canonical } from '../../../src/core/trace.js';

/** Folders of code that changes runs or their results. */
const FOLDERS = ['faults', 'invariants', 'runner', 'scenarios', 'specs', 'src'];
/** Test support, which only the build for benchmarks contains. */
const SUPPORT = /(?:^|\/)fixtures\//;
/** Not other JSON, which reports are too. */
const USER_CODE =
  /(?:\.(?:[cm]?[jt]sx?|sql|prisma|proto|graphql|lua|tla|cfg)|(?:package(?:-lock)?|tsconfig[\w.-]*)\.json|pnpm-lock\.yaml|yarn\.lock)$/;
const LOCK_FILE = /(?:package-lock\.json|pnpm-lock\.yaml|yarn\.lock)$/;
/** They differ between machines that run the same code. */
const LOCAL_FILE = /(?:[\\/]\.env[\w.-]*|\.log)$/;
const DIGITS = 16;

export interface Code {
  /** Version of kelpie-dst. */
  readonly release: string;
  readonly digest: string;
}

/**
 * The code of this command, including the specs that runs are checked against.
 * @param project the directory of the user's project, if scenarios come from there. Its sources, loaded files and lock file count too.
 */
export async function ownCode(project?: string): Promise<Code> {
  const built = join(dirname(fileURLToPath(import.meta.url)), '..', '..', '..');
  // The build has no directory for code that lies wholly in the chunks under `runner/`.
  const present = FOLDERS.filter((folder) => existsSync(join(built, folder)));
  const programs = await Promise.all(present.map((folder) => filesOf(built, folder, /\.js$/)));
  const specs = await filesOf(packageRoot(), 'specs', /\.(?:tla|cfg)$/);
  const own = [...programs.flat(), ...specs].filter(({ name }) => !SUPPORT.test(name));
  const ofUser = project === undefined ? [] : codeIn(project, loadedFiles());
  return { release: packageVersion(), digest: digestOf([...own, ...ofUser]) };
}

/** What loading the project has bundled, and what hosts have loaded or read in the first run of each simulation. */
const loadedFiles = (): readonly string[] =>
  [...bundledFiles(), ...projectFilesRead()].filter((path) => !isPackaged(path) && !LOCAL_FILE.test(path) && existsSync(path));

function codeIn(project: string, loaded: readonly string[] = []): readonly SourceText[] {
  const sources = sourceFiles((path) => USER_CODE.test(path), project, loaded);
  // The place of a file outside the project may differ between machines.
  const placeless = (path: string): SourceText => ({ name: digestOf([textAt(dirname(path), path)]), text: '' });
  return [...new Set([...sources, ...loaded])].map((path) => (isWithin(path, project) ? textAt(project, path) : placeless(path)));
}

export function withoutOwnVersion({ name, text }: SourceText): SourceText {
  if (basename(name) !== 'package.json') return { name, text };
  try {
    // Package managers also sort and indent the file.
    return { name, text: canonical(JSON.parse(text, (key, value: unknown) => (key === 'kelpie-dst' ? undefined : value))) };
  } catch {
    return { name, text };
  }
}

/** What a storm stores of a user's project. */
export interface ProjectDigests {
  /** Of the source and lock files. Stored storms have it, so its computation stays the same. */
  readonly code?: string | undefined;
  /** Of the source and loaded files, without what an upgrade of kelpie-dst changes. */
  readonly sources?: string | undefined;
}

/** Call it after loading the project. Empty if the project is too large or partly unreadable. */
export function projectDigests(project: string, loaded = loadedFiles()): ProjectDigests {
  try {
    const sources = codeIn(project, loaded).filter(({ name }) => !LOCK_FILE.test(name));
    return { code: digestOf(codeIn(project)), sources: digestOf(sources.map(withoutOwnVersion)) };
  } catch {
    return {};
  }
}

interface SourceText {
  /** Path with `/` on every system. */
  readonly name: string;
  readonly text: string;
}

async function filesOf(root: string, folder: string, ending: RegExp): Promise<SourceText[]> {
  const entries = await readdir(join(root, folder), { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile() && ending.test(entry.name)).map((entry) => join(entry.parentPath, entry.name));
  return paths.map((path) => textAt(root, path));
}

const textAt = (root: string, path: string): SourceText => ({
  name: relative(root, path).split(sep).join('/'),
  text: readFileSync(path, 'utf8'),
});

/** Independent of the order of the files and of their line endings. */
export function digestOf(files: readonly SourceText[]): string {
  const hash = createHash('sha256');
  for (const { name, text } of [...files].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const lines = text.replaceAll('\r\n', '\n');
    hash.update(`${name}\n${Buffer.byteLength(lines)}\n`).update(lines);
  }
  return hash.digest('hex').slice(0, DIGITS);
}
