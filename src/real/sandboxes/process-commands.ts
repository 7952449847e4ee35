/**
 * Runs the commands of sandboxes as processes with limits. With `bubblewrap` they have namespaces of their own: they see their home, the readable
 * files and no network. With `limits-only` nothing but the limits holds them.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { dirname, normalize } from 'node:path';
import { type SandboxCommand, SandboxError } from '../../core/ports.js';
import type { CommandRunner, Finished } from './command-runner.js';
import { BECOME_OTHER_USER, handOver, isRealRoot, mapUsers, NOBODY, OTHER_USER_OPTIONS } from './other-user.js';
import { NO_OWN_PATHS, type OwnPaths } from '../own-paths.js';
import { type Mount, mountOptions, mountsOf } from './mounts.js';
import { withOwnStreams } from './own-streams.js';
import { type ProcessSettings, SYSTEM_PATHS } from './sandbox-settings.js';
import { messageOf } from '../../core/values.js';

/** Closes the pipes of `other-user.ts`, sets the limits and becomes the program. A limit that cannot be set ends it. */
const LIMITED = `
exec 3>&- 4>&-
ulimit -c 0 && ulimit -v "$1" && ulimit -f "$2" || exit 125
if [ "$3" != 0 ]; then { ulimit -u "$3" || ulimit -p "$3"; } 2>/dev/null || exit 125; fi
cd "$HOME" && unset OLDPWD || exit 125
shift 3
exec "$@"
`;
const KILOBYTE = 1_024;
/** The shell counts files in blocks of POSIX. */
const BLOCK = 512;
/** Size of `/dev/shm`, as in Docker. */
const SHARED_BYTES_MAX = 64 * KILOBYTE * KILOBYTE;
const HOME = '/home/sandbox';
const CHECK_MICROS = 10_000_000;

export class ProcessCommands implements CommandRunner {
  readonly programs: readonly string[];
  readonly #settings: ProcessSettings;
  /** The program of bubblewrap. */
  readonly #bubblewrap: string;
  /** 0 for no limit. */
  readonly #processesMax: number;
  readonly #changesUser: boolean;
  readonly #ownPaths: OwnPaths;

  constructor(settings: ProcessSettings, bubblewrap = 'bwrap', ownPaths: OwnPaths = NO_OWN_PATHS) {
    this.#ownPaths = ownPaths;
    this.#settings = settings;
    this.#bubblewrap = bubblewrap;
    this.#processesMax = settings.isolation === 'bubblewrap' ? (settings.processesMax ?? 0) : 0;
    this.#changesUser = settings.isolation === 'bubblewrap' && isRealRoot();
    this.programs = Object.keys(settings.programs).sort();
  }

  /** Runs a command that does nothing, in the same way as all others. Errors: `unavailable`, with the reason and what to do. */
  async check(home: string): Promise<void> {
    const { isolation } = this.#settings;
    const refuse = (why: string, advice: string): never => {
      throw new SandboxError('unavailable', `sandboxes with the isolation ${isolation} cannot start here: ${why}; ${advice}`);
    };
    const why = await this.#whyFails(home, ['/bin/sh', '-c', ':'], this.#processesMax);
    if (why !== undefined) {
      if (isolation === 'limits-only') refuse(why, 'this machine cannot limit processes; use WebAssembly programs with the isolation wasm');
      const asRoot = this.#changesUser
        ? `. As root, it also needs setpriv (util-linux) in \`readable\` and the right to become user ${NOBODY}; otherwise run the node as another user`
        : '';
      refuse(
        why,
        `${readableAdvice(this.#settings)}install bubblewrap 0.7 or later and allow user namespaces, or use WebAssembly programs with the isolation wasm${asRoot}`,
      );
    }
    // `timeout` starts a second process. A shell may retry that for seconds.
    if (this.#processesMax > 0 && (await this.#whyFails(home, ['timeout', '5', 'true'], 1)) === undefined) {
      refuse('the kernel does not enforce processesMax', 'set it to null to run without that limit, or use the isolation wasm');
    }
  }

  run(home: string, command: SandboxCommand, signal: AbortSignal): Promise<Finished> {
    const program = this.#settings.programs[command.program] ?? [];
    return this.#start(home, [...program, ...(command.args ?? [])], command, signal, this.#processesMax);
  }

  /** Undefined when the program succeeds. */
  #whyFails(home: string, program: readonly string[], processesMax: number): Promise<string | undefined> {
    const limits = { program: 'true', timeoutMicros: CHECK_MICROS, outputBytesMax: 10_000 };
    return this.#start(home, program, limits, new AbortController().signal, processesMax).then(
      ({ exitCode, errors }) => (exitCode === 0 ? undefined : Buffer.from(errors).toString().trim() || `exit code ${exitCode}`),
      (error: unknown) => messageOf(error),
    );
  }

  async #start(
    home: string,
    program: readonly string[],
    command: SandboxCommand,
    signal: AbortSignal,
    processesMax: number,
  ): Promise<Finished> {
    if (this.#changesUser) {
      await handOver(home).catch((error: unknown) => Promise.reject(notStarted(command.program, error)));
      if (signal.aborted) throw ended(command.program);
    }
    const { memoryBytesMax, fileBytesMax } = this.#settings;
    const limits = [Math.floor(memoryBytesMax / KILOBYTE), Math.ceil(fileBytesMax / BLOCK), processesMax].map(String);
    const stdio = Array.from({ length: this.#changesUser ? 5 : 3 }, () => 'pipe' as const);
    const [file = '', ...args] = withOwnStreams(stdio.length, [
      ...this.#walls(home),
      '/bin/sh',
      '-c',
      LIMITED,
      'sh',
      ...limits,
      ...program,
    ]);
    try {
      const child = spawn(file, args, {
        cwd: home,
        env: { HOME: this.#settings.isolation === 'bubblewrap' ? HOME : home, PATH: '/usr/local/bin:/usr/bin:/bin', LANG: 'C.UTF-8' },
        // A process group of its own, so that everything it has started can be ended with it.
        detached: true,
        stdio,
      });
      return finished(child, command, signal, this.#changesUser ? mapUsers(child) : undefined);
    } catch (error) {
      // Node throws some errors instead of emitting them, such as E2BIG for a long argument.
      throw notStarted(command.program, error);
    }
  }

  #walls(home: string): readonly string[] {
    if (this.#settings.isolation === 'limits-only') return [];
    const { readable, network, memoryBytesMax, programs } = this.#settings;
    const programFiles = Object.values(programs).flatMap((words) => words.filter((word) => word.startsWith('/')));
    const mounts = mountsOf(readable, this.#ownPaths, programFiles);
    const inMemory = (path: string, bytes: number): readonly string[] => ['--perms', '1777', '--size', String(bytes), '--tmpfs', path];
    // The sandbox's own `/tmp` and `/dev` would hide what is mounted below them earlier.
    const isCovered = ({ path }: Mount): boolean => /^\/(tmp|dev)\/./.test(path);
    return [
      this.#bubblewrap,
      '--unshare-all',
      ...(network ? ['--share-net'] : []),
      ...['--hostname', 'sandbox', '--die-with-parent', '--new-session', '--cap-drop', 'ALL'],
      ...(this.#changesUser ? OTHER_USER_OPTIONS : ['--uid', String(NOBODY), '--gid', String(NOBODY)]),
      ...['--dir', dirname(HOME)],
      ...mounts.filter((mount) => !isCovered(mount)).flatMap(mountOptions),
      ...['--proc', '/proc', '--dev', '/dev'],
      ...inMemory('/tmp', memoryBytesMax),
      ...inMemory('/dev/shm', Math.min(memoryBytesMax, SHARED_BYTES_MAX)),
      ...mounts.filter(isCovered).flatMap(mountOptions),
      ...mounts.flatMap(({ path, kind }) => (kind === 'hidden-directory' ? ['--remount-ro', path] : [])),
      ...['--bind', home, HOME, '--chdir', '/'],
      // Both are file systems in memory, without a size.
      ...['--remount-ro', '/dev', '--remount-ro', '/', '--'],
      ...(this.#changesUser ? BECOME_OTHER_USER : []),
    ];
  }
}

/** The start of the advice when `readable` may be why no program starts; otherwise empty. */
function readableAdvice(settings: ProcessSettings): string {
  if (settings.isolation !== 'bubblewrap') return '';
  const aboveHome = settings.readable.find((path) => HOME.startsWith(normalize(`${path}/`)));
  if (aboveHome !== undefined)
    return `list subdirectories in readable instead of ${aboveHome}, which covers the sandbox's home ${HOME}. Otherwise `;
  const missing = SYSTEM_PATHS.filter((path) => !settings.readable.includes(path));
  return missing.length === 0 ? '' : `readable replaces the default list, so add ${missing.join(', ')} to it. Otherwise `;
}

const notStarted = (program: string, error: unknown): SandboxError =>
  new SandboxError('not-started', `${program} could not be started: ${messageOf(error)}`);

const ended = (program: string): SandboxError => new SandboxError('ended', `the sandbox of ${program} was ended`);

/** Passes input and output on until the command has ended. Ends it at a limit, and when `prepared` rejects. */
function finished(
  child: ChildProcess,
  { program, input, timeoutMicros, outputBytesMax }: SandboxCommand,
  signal: AbortSignal,
  prepared: Promise<void> | undefined,
): Promise<Finished> {
  const { stdin, stdout, stderr } = child;
  const written: Record<'output' | 'errors', Buffer[]> = { output: [], errors: [] };
  let bytes = 0;
  return new Promise((resolve, reject) => {
    const endAll = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // All of them have ended.
      }
    };
    let failure: SandboxError | undefined;
    /** The command fails when everything has ended. */
    const fail = (error: SandboxError): void => {
      failure ??= error;
      endAll();
      for (const stream of child.stdio) stream?.destroy();
    };
    const stopped = (): void => fail(ended(program));
    prepared?.catch((error: unknown) => fail(notStarted(program, error)));
    signal.addEventListener('abort', stopped);
    const deadline = setTimeout(
      () => fail(new SandboxError('timeout', `${program} has not ended within ${timeoutMicros} µs`)),
      Math.ceil(timeoutMicros / 1_000),
    );
    const settle = (exitCode: number): void => {
      clearTimeout(deadline);
      signal.removeEventListener('abort', stopped);
      if (failure !== undefined) reject(failure);
      else resolve({ exitCode, output: Buffer.concat(written.output), errors: Buffer.concat(written.errors) });
    };
    const collect = (to: Buffer[]) => (part: Buffer) => {
      bytes += part.length;
      if (bytes > outputBytesMax) fail(new SandboxError('too-large', `${program} has written more than ${outputBytesMax} bytes`));
      else to.push(part);
    };
    stdout?.on('data', collect(written.output));
    stderr?.on('data', collect(written.errors));
    // A program need not read its input.
    stdin?.on('error', () => undefined);
    stdin?.end(input);
    child.on('error', (error) => {
      failure ??= notStarted(program, error);
      settle(0);
    });
    // What it has started in the background ends too, and lets go of the output.
    child.on('exit', endAll);
    child.on('close', (code, killedBy) => settle(code ?? 128 + (killedBy === null ? 0 : constants.signals[killedBy])));
  });
}
