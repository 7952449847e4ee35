/**
 * A release as git has it, in which the packed package replaces the product. Its tests, fixtures and examples stay as they were released,
 * and find the package where they expect their own build.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { UsageError } from '../../src/core/usage-error.js';
import { modulesOf, writeModules, writtenPages } from '../reference/manual.js';
import { type Meanings, meaningsIn } from './meanings.js';
import { entriesIn, publicTests } from './public-tests.js';

export const TSCONFIG = 'tsconfig.previous.json';
export const VITEST_CONFIG = 'vitest.previous.js';

const COMPILED = {
  compilerOptions: {
    strict: true,
    noUncheckedIndexedAccess: true,
    exactOptionalPropertyTypes: true,
    experimentalDecorators: true,
    declaration: true,
    skipLibCheck: true,
    noEmit: true,
    module: 'nodenext',
    target: 'es2023',
    types: ['node'],
  },
  include: ['examples', 'manual'],
};

/** The release's own config would build it. */
const TESTED = {
  pool: 'forks',
  testTimeout: 600_000,
  hookTimeout: 600_000,
  tags: [{ name: 'slow' }, { name: 'full' }],
  // As in an installed package, which Vitest does not transform.
  server: { deps: { external: ['/dist/'] } },
};

export interface WorkspaceOptions {
  /** The clone that has the commit, and the packages that its tests need. */
  readonly root: string;
  readonly commit: string;
  /** From `npm pack`. */
  readonly archive: string;
  /** It must be empty. */
  readonly directory: string;
}

export interface Released {
  /** Its public tests. */
  readonly tests: readonly string[];
  readonly meanings: Meanings;
}

function extract({ root, commit, directory }: WorkspaceOptions): readonly string[] {
  const listed = spawnSync('git', ['ls-tree', '-r', '-z', '--name-only', commit], { cwd: root, encoding: 'utf8' });
  if (listed.status !== 0)
    throw new UsageError(`git does not have the commit ${commit} of the release; in a shallow clone, run 'git fetch --unshallow'`);
  const archive = join(directory, 'release.tar');
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: root });
  execFileSync('tar', ['xf', archive], { cwd: directory });
  return listed.stdout.split('\0');
}

/** Git has no build, so this writes the declarations of the entries, and removes them again. */
function releasedMeanings({ root, directory }: WorkspaceOptions, entries: readonly string[]): Meanings {
  const compilerOptions = { noEmit: false, noCheck: true, declaration: true, emitDeclarationOnly: true, outDir: 'dist', rootDir: '.' };
  const config = join(directory, 'tsconfig.declarations.json');
  writeFileSync(config, JSON.stringify({ extends: './tsconfig.json', compilerOptions, files: entries, include: [] }));
  execFileSync(process.execPath, [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', config], { stdio: 'inherit' });
  const meanings = meaningsIn(directory);
  rmSync(join(directory, 'dist'), { recursive: true });
  return meanings;
}

/** Throws UsageError if git lacks the commit. */
export function makeWorkspace(options: WorkspaceOptions): Released {
  const { root, archive, directory } = options;
  const read = (path: string): string => readFileSync(join(directory, path), 'utf8');
  const sources = extract(options)
    .filter((path) => path.endsWith('.ts'))
    .map((path) => ({ path, text: read(path) }));
  const entries = entriesIn(read('package.json'));
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const meanings = releasedMeanings(options, [...entries.keys()]);
  const pages = ['README.md', ...writtenPages(directory)];
  mkdirSync(join(directory, 'manual'));
  writeModules(
    join(directory, 'manual'),
    pages.flatMap((page) => modulesOf(directory, page)),
  );

  execFileSync('tar', ['xzf', archive, '--strip-components=1', '--exclude=package/examples'], { cwd: directory });
  for (const [source, built] of entries)
    writeFileSync(join(directory, source), `export * from '${posix.relative(posix.dirname(source), built)}';\n`);
  writeFileSync(join(directory, TSCONFIG), JSON.stringify(COMPILED));
  writeFileSync(join(directory, VITEST_CONFIG), `export default ${JSON.stringify({ test: TESTED })};\n`);
  return { tests: publicTests(sources, [...entries.keys()]), meanings };
}
