/**
 * The application's own migration program as the schema. It runs in a simulation of its own, so that its result is the same on every machine. A
 * thread can have only one simulation at a time, so that one gets another thread.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import type { ProgramOptions } from '../../../core/environment.js';
import { UsageError } from '../../../core/usage-error.js';
import { pathOf } from '../../../node/loader/commonjs.js';
import { projectFolder } from '../../../node/loader/project-folder.js';
import { SHAPES } from '../../../simulation/host-options.js';
import type { Build } from '../binary/builds.js';
import type { FileTree } from '../engine/files.js';
import { digestOf, hasSameInputs } from './inputs.js';
import { existingPath, type SchemaProgram } from './schema.js';
import type { Setup } from './scripts.js';
import { resultOfThread } from './thread.js';

const LOCK_FILES = ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock'];

/** Where `postgres()` was called, and where it listens. */
export interface Place {
  readonly directory: string;
  readonly host: string;
  readonly port: number;
}

/** What the thread gets. */
export interface Migration extends Omit<Place, 'directory'> {
  readonly build: Build;
  readonly empty: FileTree;
  readonly path: string;
  readonly options: ProgramOptions;
}

export type MigrationResult = { readonly data: FileTree } | { readonly problem: string };

/** By the options. To read the lock file takes too long for every run. */
const setups = new Map<string, Setup>();

function filesBelow(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .sort()
    .flatMap((name) => filesBelow(join(path, name)));
}

/** It stands for the versions of all packages. In a monorepo it lies above the project. */
function lockFileAbove(directory: string): string {
  const file = LOCK_FILES.map((name) => join(directory, name)).find((path) => existsSync(path));
  if (file !== undefined) return readFileSync(file, 'utf8');
  return dirname(directory) === directory ? '' : lockFileAbove(dirname(directory));
}

/** The thread of the migration does not know who called `postgres()`. */
function withAbsolutePaths(modules: SchemaProgram['modules'], directory: string): Readonly<Record<string, string>> {
  if (modules === undefined || SHAPES['modules']?.fits(modules) !== true) return {};
  const absolute = (path: string): string => resolve(directory, pathOf(path));
  return Object.fromEntries(Object.entries(modules).map(([from, to]) => [from.startsWith('.') ? absolute(from) : from, absolute(to)]));
}

function newSetup({ program, files = [], args = [], env, modules, addons = [] }: SchemaProgram, { directory, host, port }: Place): Setup {
  // A module that is written in TypeScript may be named as it is imported.
  const source = program.replace(/\.([cm]?)js$/, '.$1ts');
  const path = existingPath(
    !existsSync(resolve(directory, program)) && existsSync(resolve(directory, source)) ? source : program,
    directory,
  );
  const project = projectFolder(dirname(path));
  const copied = [files].flat().flatMap((given) => filesBelow(existingPath(given, directory)));
  const address = { PGHOST: host, PGPORT: String(port), PGUSER: 'postgres', PGDATABASE: 'postgres' };
  const options = {
    args,
    addons,
    modules: withAbsolutePaths(modules, directory),
    env: { DATABASE_URL: `postgres://postgres@${host}:${port}/postgres`, ...address, ...env },
    files: Object.fromEntries(copied.map((file) => [relative(project, file).replaceAll('\\', '/'), readFileSync(file)])),
  };
  const inputs = [path, lockFileAbove(project), digestOf(join(project, 'tsconfig.json')), options];
  return {
    key: createHash('sha256').update(JSON.stringify(inputs)).digest('hex'),
    isCurrent: hasSameInputs,
    async apply(empty, _cluster, build) {
      const workerData: Migration = { build, empty, path, options, host, port };
      const result = await resultOfThread<MigrationResult>(new URL('./migration-thread.js', import.meta.url), workerData);
      if ('problem' in result) throw new UsageError(`the schema program '${program}' of postgres() ${result.problem}`);
      return result.data;
    },
  };
}

export function migrationSetup(schema: SchemaProgram, place: Place): Setup {
  const key = JSON.stringify([schema, place]);
  const setup = setups.get(key) ?? newSetup(schema, place);
  setups.set(key, setup);
  return setup;
}
