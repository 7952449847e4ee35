/** Runs an entry module as `node file` would: with modules, globals and a `process` of its own, until it ends. */
import { dirname } from 'node:path';
import type { ProgramOptions, RunningProcess } from '../core/environment.js';
import type { EntryFile, ModuleScope } from './loader/entry-file.js';
import { filesOf } from './fs/files.js';
import type { Agents } from './http/http.js';
import { requireOf } from './loader/modules.js';
import { ownGlobal } from './process/own-global.js';
import { OwnProcess } from './process/own-process.js';

/** Resolves to the exit code. */
export async function runProgram(file: EntryFile, options: ProgramOptions, running: RunningProcess, agents: Agents): Promise<number> {
  const { path } = file;
  const process = new OwnProcess(running, path, options);
  const require = requireOf({
    process,
    files: filesOf(running, (text, stream) => void process[stream].write(text), options.files),
    agents,
    database: running.platform.database,
    path,
  });
  process.getBuiltinModule = require;
  const module = { exports: {}, id: '.', filename: path, loaded: false, children: [], paths: [], require };
  require.main = module;
  const global = ownGlobal({ process, console: process.console });
  let isSettled = false;
  process.endWhenIdle(() => isSettled);
  const scope: ModuleScope = {
    exports: module.exports,
    require,
    module,
    __filename: path,
    __dirname: dirname(path),
    process,
    console: process.console,
    global,
    globalThis: global,
  };
  try {
    await file.evaluate(scope);
  } catch (error) {
    if (!process.takes(error, 'uncaughtException')) throw error;
  }
  isSettled = true;
  return process.finished;
}
