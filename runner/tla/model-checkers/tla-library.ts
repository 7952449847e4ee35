/** Library modules for TLC, such as the CommunityModules: directories of `.tla` files, and jars, which may also implement operators in Java. */
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { UsageError } from '../../../src/core/usage-error.js';

export interface LibraryEntry {
  readonly path: string;
  readonly isJar: boolean;
}

/** The paths of `--library`, and then those of TLA_LIBRARY. Rejects with UsageError for one that is neither a directory nor a jar. */
export async function libraryOf(paths: readonly string[], environment: NodeJS.ProcessEnv = process.env): Promise<readonly LibraryEntry[]> {
  const inherited = (environment['TLA_LIBRARY'] ?? '').split(delimiter).filter((path) => path !== '');
  const entries: LibraryEntry[] = [];
  for (const path of [...paths, ...inherited]) {
    try {
      const isJar = !(await stat(path)).isDirectory();
      if (isJar) await modulesIn(await readFile(path));
      entries.push({ path: resolve(path), isJar });
    } catch (error) {
      throw new UsageError(
        `${paths.includes(path) ? '--library' : 'TLA_LIBRARY'} '${path}' cannot be read: ${(error as Error).message}; name a directory or a jar with TLA+ modules`,
      );
    }
  }
  return entries;
}

/** Each attempt starts TLC. These are enough for every choice among eight jars. */
const ATTEMPTS_MAX = 254;

/**
 * The libraries to try when Java classes do not fit TLC, whose error need not name their jar. All have every module. The first ones lack the
 * classes of one jar, the next ones those of two, and the last has none.
 */
export async function fallbacksOf(library: readonly LibraryEntry[], folder: string): Promise<readonly (readonly LibraryEntry[])[]> {
  const jars = library.filter(({ isJar }) => isJar);
  if (jars.length === 0) return [];
  const choices = [{ kept: jars, from: 0 }];
  for (const { kept, from } of choices)
    for (let at = from; kept.length > 1 && at < kept.length && choices.length <= ATTEMPTS_MAX; at++)
      choices.push({ kept: kept.toSpliced(at, 1), from: at });
  const modules = await unpacked(library, folder);
  return [...choices.slice(1).map(({ kept }) => [...modules, ...kept]), modules];
}

/** The same library without Java: the modules of each jar are written to a directory in `folder`. */
async function unpacked(library: readonly LibraryEntry[], folder: string): Promise<readonly LibraryEntry[]> {
  return Promise.all(
    library.map(async (entry, at) => {
      if (!entry.isJar) return entry;
      const path = join(folder, `library-${at}`);
      await mkdir(path, { recursive: true });
      for (const [name, source] of await modulesIn(await readFile(entry.path))) await writeFile(join(path, name), source);
      return { path, isJar: false };
    }),
  );
}

/** The `.tla` files at the root of a jar, with their names. Rejects if it is damaged. */
async function modulesIn(jar: Buffer): Promise<readonly (readonly [string, Uint8Array])[]> {
  const { unzipSync } = await import('fflate');
  return Object.entries(unzipSync(jar, { filter: ({ name }) => /^\w+\.tla$/.test(name) }));
}
