/** The files of a node, which its sandboxes must not see. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import type { NodeConfig } from './node-config.js';

export interface OwnPaths {
  /** Directories of the application, with its code and files such as `.env`. An entry of `readable` can show a part of one. */
  readonly application: readonly string[];
  /** Its data, configuration, credentials and log. */
  readonly private: readonly string[];
}

export const NO_OWN_PATHS: OwnPaths = { application: [], private: [] };

/** What a node was started from, beside its configuration. */
export interface NodeSources {
  readonly configFile?: string;
  /** Paths of modules that export actors. */
  readonly modules?: readonly string[];
}

const PACKAGES = `${sep}node_modules${sep}`;

/** The directory of the project that has this file or has installed it; the file's own if there is none. */
function projectOf(file: string): string {
  const path = resolve(file);
  if (path.includes(PACKAGES)) return path.slice(0, path.indexOf(PACKAGES)) || sep;
  let project = dirname(path);
  // The outermost one, since a workspace keeps its `.env` beside its packages.
  for (let directory = project; directory !== dirname(directory); directory = dirname(directory)) {
    if (existsSync(join(directory, 'package.json'))) project = directory;
  }
  return project;
}

/** Those of flags such as `--env-file` and `--import`, with or without `=`. */
const filesOfFlags = (): readonly string[] =>
  process.execArgv.map((word) => word.replace(/^--[\w-]+=/, '')).filter((path) => existsSync(path) && statSync(path).isFile());

export function ownPathsOf(config: NodeConfig, { configFile, modules = config.actors ?? [] }: NodeSources = {}): OwnPaths {
  const { dataDirectory, database, secretFile, tls, http } = config;
  const sources = [configFile, process.argv[1], ...modules].filter((file) => file !== undefined);
  const store = database.kind === 'embedded' ? database.directory : (database.clusterFile ?? process.env['FDB_CLUSTER_FILE']);
  const credentials = [secretFile, tls?.key, http?.tokenFile, http?.tls?.key];
  const given = [dataDirectory, store, configFile, ...credentials, ...filesOfFlags()].filter((path) => path !== undefined);
  return {
    application: [process.cwd(), ...sources.map(projectOf), ...modules.map((file) => resolve(file))],
    private: [...given.map((path) => resolve(path)), resolve('.env'), '/dev/stdout', '/dev/stderr'],
  };
}
