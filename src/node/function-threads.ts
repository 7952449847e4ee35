/** The worker threads of a function, such as a test. It names their files by real paths, and each runs like the thread of a module's host. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { RunningProcess } from '../core/environment.js';
import { loading } from '../sim/guard/gate.js';
import { mainThread, SimulatedWorker, type ThreadParent, type WorkerOptions } from './children/worker-threads.js';
import type { Surroundings } from './fs/files.js';
import { installProgram } from './installation.js';
import { type EntryFile, projectOf } from './loader/entry-file.js';
import { logOf } from './process/standard-streams.js';
import { type Program, starterOf } from './program.js';
import { refuse } from './refusals.js';

/** Undefined for what Node would not take as a file. */
function realPathOf(file: unknown): string | undefined {
  if (file instanceof URL) return file.protocol === 'file:' ? fileURLToPath(file) : undefined;
  return typeof file === 'string' && (isAbsolute(file) || /^\.\.?[\\/]/.test(file)) ? resolve(file) : undefined;
}

/** `path` is empty for code. A thread whose file is missing fails by itself, as in Node. */
function entryOf(file: unknown): EntryFile {
  const given = realPathOf(file);
  const real = given !== undefined && existsSync(given) ? realpathSync(given) : undefined;
  const project = projectOf(real === undefined ? process.cwd() : dirname(real));
  const none = new Map<string, string>();
  return { project, path: given === undefined ? '' : project.places.seen(real ?? given), replaced: none, aliases: none, written: none };
}

export class FunctionThreads {
  readonly #running: RunningProcess;
  readonly #launch: ThreadParent['launch'];
  readonly #agentsOf: Program['agentsOf'];
  readonly #thread = mainThread();

  constructor(running: RunningProcess, surroundings: Surroundings, agentsOf: Program['agentsOf']) {
    this.#running = running;
    this.#launch = { surroundings, stdout: logOf(running, 'stdout'), stderr: logOf(running, 'stderr') };
    this.#agentsOf = agentsOf;
  }

  start(file: unknown, options: WorkerOptions = {}): SimulatedWorker {
    const running = this.#running;
    const entry = loading(() => entryOf(options.eval === true ? undefined : file));
    installProgram(running, entry);
    const program: Program = { entry: { ...entry, path: '' }, options: {}, takesRealPaths: true, agentsOf: this.#agentsOf };
    const parent: ThreadParent = {
      running,
      launch: this.#launch,
      // The flags of this process are those of the test runner.
      object: { execArgv: [], env: process.env, ppid: 1 },
      sharesEnv: () => refuse(running, 'SHARE_ENV in a function'),
      start: starterOf(program, running),
    };
    return new SimulatedWorker(parent, this.#thread, entry.path === '' ? file : entry.path, options);
  }
}
