/** The sandboxes of a real machine. Each has a folder as its home. Between commands nothing runs inside, so pausing one only refuses commands. */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir } from 'node:fs/promises';
import { arch } from 'node:os';
import { join, resolve } from 'node:path';
import {
  type Bytes,
  type Sandbox,
  type SandboxCommand,
  SandboxError,
  type Sandboxes,
  type SandboxHost,
  type SandboxImage,
  type SandboxResult,
} from '../../core/ports.js';
import { checkedCommand } from '../../core/sandbox-command.js';
import { TIMER_MILLIS_MAX } from '../../core/time.js';
import type { OwnPaths } from '../own-paths.js';
import type { CommandRunner } from './command-runner.js';
import { packHome } from './packed-home.js';
import { ProcessCommands } from './process-commands.js';
import { removeHome } from './remove-home.js';
import type { SandboxSettings } from './sandbox-settings.js';
import { unpackHome } from './unpack-home.js';
import { WasmCommands } from './wasm-commands.js';

/** Most sandboxes of a node at once. */
const SANDBOXES_MAX = 1_000;
const ID = /^[0-9a-f]{24}$/;
const ID_BYTES = 12;

type State = 'ready' | 'busy' | 'paused' | 'ended';

/**
 * Opens the sandboxes whose homes are in this folder. Errors: SandboxError `unavailable` when programs cannot be kept in as the settings say, and
 * `invalid-argument` for a program that cannot be used.
 */
export async function openSandboxes(directory: string, settings: SandboxSettings, ownPaths?: OwnPaths): Promise<RealSandboxes> {
  const runner = settings.isolation === 'wasm' ? await WasmCommands.load(settings) : new ProcessCommands(settings, undefined, ownPaths);
  // A command starts in its home, where a relative path to that home leads nowhere.
  const homes = resolve(directory);
  const sandboxes = new RealSandboxes(homes, settings.image, runner);
  const trial = await sandboxes.create();
  try {
    await runner.check(join(homes, trial.id));
  } finally {
    await trial.destroy();
  }
  return sandboxes;
}

export class RealSandboxes implements Sandboxes {
  readonly #directory: string;
  readonly #host: SandboxHost;
  readonly #runner: CommandRunner;
  readonly #running = new Map<string, RealSandbox>();

  constructor(directory: string, image: SandboxImage, runner: CommandRunner) {
    this.#directory = directory;
    this.#host = { architecture: arch(), image, programs: runner.programs };
    this.#runner = runner;
  }

  host(): Promise<SandboxHost> {
    return Promise.resolve(this.#host);
  }

  async create(files?: Bytes): Promise<Sandbox> {
    if (this.#running.size >= SANDBOXES_MAX)
      throw new SandboxError('unavailable', `there are ${SANDBOXES_MAX} sandboxes, which is the limit of a node`);
    const id = randomBytes(ID_BYTES).toString('hex');
    const home = join(this.#directory, id);
    const sandbox = new RealSandbox(id, home, this.#runner, () => this.destroy(id));
    this.#running.set(id, sandbox);
    try {
      await mkdir(home, { recursive: true, mode: 0o700 });
      if (files !== undefined) await unpackHome(home, files);
    } catch (error) {
      await this.destroy(id);
      if (error instanceof SandboxError) throw error;
      throw new SandboxError('unavailable', `no sandbox could be made in ${this.#directory}: ${String(error)}`);
    }
    return sandbox;
  }

  async list(): Promise<readonly string[]> {
    const names = await readdir(this.#directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return [];
      throw new SandboxError('unavailable', `the sandboxes in ${this.#directory} cannot be listed: ${error.message}`);
    });
    return names.filter((name) => ID.test(name)).sort();
  }

  async destroy(id: string): Promise<void> {
    if (!ID.test(id)) throw new SandboxError('invalid-argument', `${id} is not the name of a sandbox`);
    const sandbox = this.#running.get(id);
    await sandbox?.end();
    await removeHome(join(this.#directory, id)).catch((error: unknown) => {
      throw new SandboxError('unavailable', `sandbox ${id} could not be removed: ${String(error)}`);
    });
    this.#running.delete(id);
  }

  /** Ends all sandboxes that this process has started. */
  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.destroy(id)));
  }
}

class RealSandbox implements Sandbox {
  #state: State = 'ready';
  #commands = 0;
  readonly #end = new AbortController();
  /** Settles when the current command or packing has ended. */
  #work: Promise<unknown> = Promise.resolve();

  constructor(
    readonly id: string,
    readonly home: string,
    readonly runner: CommandRunner,
    readonly destroy: () => Promise<void>,
  ) {}

  async run(given: SandboxCommand): Promise<SandboxResult> {
    const command = { ...checkedCommand(given), timeoutMicros: Math.min(given.timeoutMicros, TIMER_MILLIS_MAX * 1_000) };
    const { program } = command;
    if (!this.runner.programs.includes(program)) {
      throw new SandboxError('unknown-program', `the image has no program ${program}; it has ${this.runner.programs.join(', ')}`);
    }
    return this.#busy(async () => {
      this.#commands += 1;
      const commands = this.#commands;
      return { sandbox: this.id, commands, ...(await this.runner.run(this.home, command, this.#end.signal)) };
    });
  }

  async pause(): Promise<void> {
    this.#change('ready', 'paused');
  }

  async resume(): Promise<void> {
    this.#change('paused', 'ready');
  }

  pack(bytesMax: number): ReturnType<Sandbox['pack']> {
    return this.#busy(async () => ({ ...(await packHome(this.home, bytesMax)), commands: this.#commands }));
  }

  /** Ends the current command and accepts no more. */
  async end(): Promise<void> {
    this.#state = 'ended';
    this.#end.abort();
    await this.#work.catch(() => undefined);
  }

  #change(from: State, to: State): void {
    if (this.#state !== from) {
      const code = this.#state === 'ready' ? 'invalid-argument' : this.#state;
      throw new SandboxError(code, `sandbox ${this.id} is ${this.#state}, not ${from}`);
    }
    this.#state = to;
  }

  async #busy<T>(work: () => Promise<T>): Promise<T> {
    this.#change('ready', 'busy');
    const working = work();
    this.#work = working;
    try {
      return await working;
    } finally {
      if (this.#state === 'busy') this.#state = 'ready';
    }
  }
}
