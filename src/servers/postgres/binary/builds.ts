/** Finds the installed PGlite, and tells whether it is a build with which the edits of its binary were tested. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { UsageError } from '../../../core/usage-error.js';

export const PACKAGE = '@electric-sql/pglite';
/** The release that the project's own tests use. A newer one may be too young for a team's policy. */
export const INSTALL = `npm install --save-dev --save-exact ${PACKAGE}@0.6.3`;

const VECTOR_PACKAGE = `${PACKAGE}-pgvector`;
/** Each of its releases is built for one of PGlite. */
export const INSTALL_VECTOR = `install ${VECTOR_PACKAGE}: 0.1.3 for PGlite 0.6.3, or 0.2.0 for 0.6.4`;

/** The version for each SHA-256 of `pglite.wasm`. To add one, run the tests of this directory with it installed. */
const KNOWN: Readonly<Record<string, string>> = {
  '7bff1593788f8125cd9d1aeaef1ec7fd6f078f1f3949966d13023b900f7663e0': '0.6.3',
  c1a3ac5a4d29723133b4fdff6dc8ea7d0e2754dd3820992ca72a525a35cb7ad8: '0.6.4',
};

export interface Build {
  /** For a build that is not known, its checksum. */
  readonly version: string;
  readonly isKnown: boolean;
  /** The directory `dist` of the package. */
  readonly directory: string;
  /** The file of pgvector, if its package is installed. */
  readonly vectorArchive: string | undefined;
  /** Equal for builds that make the same data. */
  readonly dataKey: string;
}

function directoryOf(name: string): string | undefined {
  try {
    return dirname(createRequire(import.meta.url).resolve(name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    return undefined;
  }
}

/** Throws UsageError if the package is not installed. */
export function installedDirectory(): string {
  const directory = directoryOf(PACKAGE);
  if (directory === undefined) throw new UsageError(`postgres() needs the package ${PACKAGE}, which is not installed: ${INSTALL}`);
  return directory;
}

const checksumOf = (path: string): string => createHash('sha256').update(readFileSync(path)).digest('hex');

export function buildIn(directory: string): Build {
  const checksum = checksumOf(join(directory, 'pglite.wasm'));
  const version = KNOWN[checksum] ?? checksum;
  const vectorDirectory = directoryOf(VECTOR_PACKAGE);
  const vectorArchive = vectorDirectory && join(vectorDirectory, 'vector.tar.gz');
  const dataKey = vectorArchive === undefined ? version : `${version} ${checksumOf(vectorArchive)}`;
  return { version, isKnown: checksum in KNOWN, directory, vectorArchive, dataKey };
}

/** Beside the other caches of the project: `dist` lies three levels below `node_modules`. */
export const cacheOf = ({ directory }: Build): string => join(directory, '..', '..', '..', '.cache', 'kelpie-dst-postgres');
