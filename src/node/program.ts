/** Runs an entry module as `node file` would: with modules, globals and a `process` of its own, until it ends. */
import type fs from 'node:fs';
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import { parseEnv } from 'node:util';
import type { ProgramOptions, RunningProcess } from '../core/environment.js';
import { filesOf, mount } from './fs/files.js';
import type { Agents } from './http/http.js';
import { loadAddon, PURE_ADDONS } from './loader/addons.js';
import { builtinModules, STAND_INS } from './loader/builtin-modules.js';
import type { EntryFile } from './loader/entry-file.js';
import { Loader } from './loader/loader.js';
import { isWithin, WORKING_DIRECTORY } from './loader/places.js';
import { noteRead, notingReads } from './loader/read-files.js';
import { ownGlobal } from './process/own-global.js';
import { OwnProcess } from './process/own-process.js';
import { Patches } from './process/patches.js';
import { refusalOf } from './refusals.js';
import { betterSqlite } from './sqlite/better-sqlite3.js';

function addonOf({ project }: EntryFile, path: string, allowed: readonly string[], running: RunningProcess, files: typeof fs): unknown {
  const name = project.packageOf(path)?.name ?? path;
  // Many addons come in one package for each platform, such as `name-linux-x64`.
  const owner = name.replace(/-(?:linux|darwin|win32)\w*-.*$/, '');
  const real = project.places.real(path);
  if (real !== undefined && owner === 'better-sqlite3') return betterSqlite(real, running, files);
  if (real === undefined || ![...PURE_ADDONS, ...allowed].includes(owner)) throw refusalOf(running, `the native addon of ${owner}`);
  return loadAddon(real, running.ambient);
}

/** Resolves to the exit code. */
export async function runProgram(entry: EntryFile, options: ProgramOptions, running: RunningProcess, agents: Agents): Promise<number> {
  const { project, path, replaced } = entry;
  const process = new OwnProcess(running, path, options);
  mount(running, WORKING_DIRECTORY, notingReads(running, WORKING_DIRECTORY, project.files.root));
  const files = filesOf(running, (text, stream) => void process[stream].write(text), options.files);
  const patches = running.present(() => new Patches());
  const loader: Loader = new Loader(project, {
    process,
    console: process.console,
    global: ownGlobal({ process, console: process.console }, patches),
    files,
    installed: new Set(Object.keys(options.files ?? {}).map((name) => posix.resolve(WORKING_DIRECTORY, name))),
    replaced,
    provides: (name) => STAND_INS.includes(name),
    provided: builtinModules({ process, files, agents, running, patches, load: (file) => loader.import(file) }),
    addon: (addon) => addonOf(entry, addon, options.addons ?? [], running, files),
    usesPackage: ({ folder }) => {
      // The root of a workspace is no package of the project.
      if (!isWithin(project.places.root, folder)) mount(running, project.places.seen(folder), project.files.package(folder));
    },
    reads: (file, source) => noteRead(running, file, source),
    evaluates: () => patches.expectMore(),
    refuse: (api) => {
      throw refusalOf(running, api);
    },
  });
  process.getBuiltinModule = (name) => (isBuiltin(name) ? loader.provided(name) : undefined);
  process.loadEnvFile = (file = '.env') =>
    void Object.assign(process.env, { ...parseEnv(files.readFileSync(file, 'utf8')), ...process.env });
  Object.defineProperty(process, 'mainModule', { get: () => loader.mainModule, configurable: true });
  let isSettled = false;
  process.endWhenIdle(() => isSettled);
  try {
    await loader.main(path);
  } catch (error) {
    if (!process.takes(error, 'uncaughtException')) throw error;
  }
  isSettled = true;
  for (const name of loader.unknownReplacements()) {
    running.caveat({
      id: `modules/${name}`,
      text: `The option 'modules' replaces '${name}', which is not installed and which the program did not import at its start. Check the spelling.`,
    });
  }
  return process.finished;
}
