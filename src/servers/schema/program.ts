/**
 * The application's own migration program as the schema. It runs in a simulation of its own, so that its result is the same on every machine. A
 * thread can have only one simulation at a time, so that one gets another thread, which calls `run-program.ts`.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { any as findAny } from 'empathic/find';
import type { ProgramOptions } from '../../core/environment.js';
import { serverError } from '../../core/real-servers.js';
import { UsageError } from '../../core/usage-error.js';
import { pathOf } from '../../node/loader/commonjs.js';
import { projectFolder } from '../../node/loader/project-folder.js';
import { isTyped } from '../../node/loader/resolution.js';
import { loading } from '../../sim/guard/gate.js';
import { SHAPES } from '../../simulation-api/host-options.js';
import { digestOf, type Input, inputsOf, keyOfInputs, type Reads } from './inputs.js';
import { existingPath, type SchemaOwner, type SchemaProgram } from './schema.js';
import { resultOfThread } from './thread.js';

const LOCK_FILES = ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock'];

/** Where a server was made, and where it listens. */
export interface Place extends SchemaOwner {
  readonly host: string;
  readonly port: number;
}

/** What the thread gets. */
export interface ProgramOrder extends Pick<Place, 'host' | 'port'> {
  readonly path: string;
  readonly options: ProgramOptions;
}

export type ProgramResult<Data> =
  { readonly data: Data; readonly reads: Reads } | { readonly problem: string } | { readonly serverProblem: string };

export interface PreparedProgram {
  /** Of what the result is known to depend on before the program has run. Like the other keys, it is the same on another machine. */
  readonly key: string;
  /** The directory of its package.json. */
  readonly project: string;
  /** Of all that the result depends on. Reads real files. */
  keyWith(inputs: readonly Input[]): string;
  /** The key of saved data that has no list of inputs. Reads real files. */
  keyOfDigested(): string;
  /** Throws UsageError if the program fails. @param more what the thread gets besides the `ProgramOrder` */
  run<Data>(thread: URL, more: object): Promise<{ readonly data: Data; readonly inputs: readonly Input[] }>;
}

const hashOf = (parts: readonly unknown[]): string => createHash('sha256').update(JSON.stringify(parts)).digest('hex');

function filesBelow(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .sort()
    .flatMap((name) => filesBelow(join(path, name)));
}

/** In a monorepo it lies above the project. */
function lockFileAbove(directory: string): string {
  const file = findAny(LOCK_FILES, { cwd: directory });
  return file === undefined ? '' : readFileSync(file, 'utf8');
}

/** The thread of the migration does not know who made the server. */
function withAbsolutePaths(modules: SchemaProgram['modules'], directory: string): Readonly<Record<string, string>> {
  if (modules === undefined || SHAPES['modules']?.fits(modules) !== true) return {};
  const absolute = (path: string): string => resolve(directory, pathOf(path));
  return Object.fromEntries(Object.entries(modules).map(([from, to]) => [from.startsWith('.') ? absolute(from) : from, absolute(to)]));
}

/** A module that is written in TypeScript may be named as it is imported. */
function entryOf(program: string, owner: SchemaOwner): string {
  const source = program.replace(/\.([cm]?)js$/, '.$1ts');
  const exists = (path: string): boolean => existsSync(resolve(owner.directory, path));
  return existingPath(!exists(program) && exists(source) ? source : program, owner);
}

/** Reads real files. @param address the variables that lead the program to its server */
export function prepareProgram(schema: SchemaProgram, place: Place, address: Readonly<Record<string, string>>): PreparedProgram {
  const { program, files = [], args = [], env, modules, addons = [] } = schema;
  const path = entryOf(program, place);
  const project = projectFolder(dirname(path));
  // The loader reports paths without links.
  const realProject = realpathSync(project);
  const copied = [files].flat().flatMap((given) => filesBelow(existingPath(given, place)));
  const options = {
    args,
    addons,
    modules: withAbsolutePaths(modules, place.directory),
    env: { ...address, ...env },
    files: Object.fromEntries(copied.map((file) => [relative(project, file).replaceAll('\\', '/'), readFileSync(file)])),
  };
  const order: ProgramOrder = { path, options, host: place.host, port: place.port };
  const key = hashOf([schema, address, options.files, relative(project, path).replaceAll('\\', '/')]);
  const tsconfig = join(realProject, 'tsconfig.json');

  return {
    key,
    project: realProject,
    keyWith: (inputs) => loading(() => keyOfInputs(key, inputs, realProject)),
    keyOfDigested: () => hashOf([schema, address, lockFileAbove(project), digestOf(tsconfig), options.files]),
    async run<Data>(thread: URL, more: object) {
      const result = await resultOfThread<ProgramResult<Data>>(thread, { ...order, ...more });
      if ('serverProblem' in result) throw serverError(result.serverProblem);
      if ('problem' in result) throw new UsageError(`the schema program '${program}' of ${place.maker}() ${result.problem}`);
      const { lookups, paths } = result.reads;
      const settings = paths.some(isTyped) ? [tsconfig] : [];
      return { data: result.data, inputs: inputsOf({ lookups, paths: [...paths, ...settings] }, realProject) };
    },
  };
}
