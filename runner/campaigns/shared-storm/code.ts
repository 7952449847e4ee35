/** A digest of the code that runs depend on. Machines can share a storm only when they run the same code. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sourceFiles } from '../../cases/simulation-files.js';
import { packageRoot } from '../../spec-checking/model-checkers/package-root.js';

/** Folders of code that changes runs or their results. */
const FOLDERS = ['faults', 'invariants', 'runner', 'scenarios', 'specs', 'src'];
/** Test support, which only the build for benchmarks contains. */
const SUPPORT = /(?:^|\/)fixtures\//;
/** Not other JSON, which reports are too. */
const USER_CODE =
  /(?:\.(?:[cm]?[jt]sx?|sql|prisma|proto|graphql|lua|tla|cfg)|(?:package(?:-lock)?|tsconfig[\w.-]*)\.json|pnpm-lock\.yaml|yarn\.lock)$/;
const DIGITS = 16;

export interface Code {
  /** Version of kelpie-dst. */
  readonly release: string;
  readonly digest: string;
}

/**
 * The code of this command, including the specs that runs are checked against.
 * @param project the directory of the user's project, if scenarios come from there. Its sources and lock file count too.
 */
export async function ownCode(project?: string): Promise<Code> {
  const built = join(dirname(fileURLToPath(import.meta.url)), '..', '..', '..');
  const programs = await Promise.all(FOLDERS.map((folder) => filesOf(built, folder, /\.js$/)));
  const specs = await filesOf(packageRoot(), 'specs', /\.(?:tla|cfg)$/);
  const manifest = JSON.parse(await readFile(join(packageRoot(), 'package.json'), 'utf8')) as { readonly version: string };
  const own = [...programs.flat(), ...specs].filter(({ name }) => !SUPPORT.test(name));
  const ofUser = project === undefined ? [] : codeIn(project);
  return { release: manifest.version, digest: digestOf([...own, ...ofUser]) };
}

const codeIn = (project: string): readonly SourceText[] =>
  sourceFiles((path) => USER_CODE.test(path), project).map((path) => textAt(project, path));

/** Of the sources and the lock file in the directory of a user's project. Undefined if it is too large or partly unreadable. */
export function projectDigest(project: string): string | undefined {
  try {
    return digestOf(codeIn(project));
  } catch {
    return undefined;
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
