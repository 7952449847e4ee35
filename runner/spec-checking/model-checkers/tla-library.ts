/** Library modules for TLC, such as the CommunityModules: directories of `.tla` files, and jars, which may also implement operators in Java. */
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { inflateRawSync } from 'node:zlib';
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
      if (isJar) modulesIn(await readFile(path));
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
      for (const [name, source] of modulesIn(await readFile(entry.path))) await writeFile(join(path, name), source);
      return { path, isJar: false };
    }),
  );
}

/** Signatures, sizes and offsets of the ZIP format, in bytes. */
const END = { signature: 'PK\u0005\u0006', entries: 10, directory: 16 } as const;
const ENTRY = { method: 10, packedSize: 20, nameLength: 28, extraLength: 30, commentLength: 32, header: 42, size: 46 } as const;
const HEADER = { nameLength: 26, extraLength: 28, size: 30 } as const;
const STORED = 0;
const MODULE_BYTES_MAX = 10_000_000;

/** The `.tla` files at the root of a jar, by name. Throws if it is damaged. */
function modulesIn(jar: Buffer): ReadonlyMap<string, Buffer> {
  const end = jar.lastIndexOf(END.signature);
  if (end < 0) throw new Error('it is not a jar');
  const modules = new Map<string, Buffer>();
  let at = jar.readUInt32LE(end + END.directory);
  for (let left = jar.readUInt16LE(end + END.entries); left > 0; left--) {
    const nameEnd = at + ENTRY.size + jar.readUInt16LE(at + ENTRY.nameLength);
    const name = jar.toString('utf8', at + ENTRY.size, nameEnd);
    if (/^\w+\.tla$/.test(name)) {
      const header = jar.readUInt32LE(at + ENTRY.header);
      const begin = header + HEADER.size + jar.readUInt16LE(header + HEADER.nameLength) + jar.readUInt16LE(header + HEADER.extraLength);
      const packed = jar.subarray(begin, begin + jar.readUInt32LE(at + ENTRY.packedSize));
      modules.set(
        name,
        jar.readUInt16LE(at + ENTRY.method) === STORED ? packed : inflateRawSync(packed, { maxOutputLength: MODULE_BYTES_MAX }),
      );
    }
    at = nameEnd + jar.readUInt16LE(at + ENTRY.extraLength) + jar.readUInt16LE(at + ENTRY.commentLength);
  }
  return modules;
}
