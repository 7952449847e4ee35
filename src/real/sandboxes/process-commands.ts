/**
 * Runs the commands of sandboxes as processes with limits. With `bubblewrap` they have namespaces of their own: they see their home, the readable
 * files and no network. With `limits-only` nothing but the limits holds them.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { type SandboxCommand, SandboxError } from '../../core/ports.js';
import type { CommandRunner, Finished } from './command-runner.js';
import type { ProcessSettings } from './sandbox-settings.js';
import { messageOf } from '../../core/values.js';

/** Sets the limits and becomes the program. A limit that cannot be set ends it. */
const LIMITED = `
ulimit -c 0 && ulimit -v "$1" && ulimit -f "$2" || exit 125
if [ "$3" != 0 ]; then { ulimit -u "$3" || ulimit -p "$3"; } 2>/dev/null || exit 125; fi
shift 3
exec "$@"
`;
const KILOBYTE = 1_024;
/** The shell counts files in blocks of POSIX. */
const BLOCK = 512;
/** A user that owns nothing. */
const NOBODY = '65534';
const HOME = '/home/sandbox';
const CHECK_MICROS = 10_000_000;

export class ProcessCommands implements CommandRunner {
  readonly programs: readonly string[];
  readonly #settings: ProcessSettings;
  /** The program of bubblewrap. */
  readonly #bubblewrap: string;

  constructor(settings: ProcessSettings, bubblewrap = 'bwrap') {
    this.#settings = settings;
    this.#bubblewrap = bubblewrap;
    this.programs = Object.keys(settings.programs).sort();
  }

  /** Runs a command that does nothing, in the same way as all others. Errors: `unavailable`, with the reason and what to do. */
  async check(home: string): Promise<void> {
    const { isolation } = this.#settings;
    const limits = { program: 'true', timeoutMicros: CHECK_MICROS, outputBytesMax: 10_000 };
    const why = await this.#start(home, ['/bin/sh', '-c', ':'], limits, new AbortController().signal).then(
      ({ exitCode, errors }) => (exitCode === 0 ? undefined : Buffer.from(errors).toString().trim() || `exit code ${exitCode}`),
      (error: unknown) => messageOf(error),
    );
    if (why === undefined) return;
    const advice =
      isolation === 'bubblewrap'
        ? 'install bubblewrap and allow user namespaces, or use WebAssembly programs with the isolation wasm'
        : 'this machine cannot limit processes; use WebAssembly programs with the isolation wasm';
    throw new SandboxError('unavailable', `sandboxes with the isolation ${isolation} cannot start here: ${why}; ${advice}`);
  }

  run(home: string, command: SandboxCommand, signal: AbortSignal): Promise<Finished> {
    const program = this.#settings.programs[command.program] ?? [];
    return this.#start(home, [...program, ...(command.args ?? [])], command, signal);
  }

  #start(home: string, program: readonly string[], command: SandboxCommand, signal: AbortSignal): Promise<Finished> {
    const { memoryBytesMax, fileBytesMax } = this.#settings;
    const processes = this.#settings.isolation === 'bubblewrap' ? this.#settings.processesMax : 0;
    const limits = [Math.floor(memoryBytesMax / KILOBYTE), Math.ceil(fileBytesMax / BLOCK), processes].map(String);
    const [file = '', ...args] = [...this.#walls(home), '/bin/sh', '-c', LIMITED, 'sh', ...limits, ...program];
    const child = spawn(file, args, {
      cwd: home,
      env: { HOME: this.#settings.isolation === 'bubblewrap' ? HOME : home, PATH: '/usr/local/bin:/usr/bin:/bin', LANG: 'C.UTF-8' },
      // A process group of its own, so that everything it has started can be ended with it.
      detached: true,
      stdio: 'pipe',
    });
    return finished(child, command, signal);
  }

  #walls(home: string): readonly string[] {
    if (this.#settings.isolation === 'limits-only') return [];
    const { readable, network } = this.#settings;
    return [
      this.#bubblewrap,
      '--unshare-all',
      ...(network ? ['--share-net'] : []),
      ...['--uid', NOBODY, '--gid', NOBODY, '--hostname', 'sandbox'],
      ...['--die-with-parent', '--new-session', '--cap-drop', 'ALL'],
      ...readable.flatMap((path) => ['--ro-bind-try', path, path]),
      ...['--proc', '/proc', '--dev', '/dev', '--tmpfs', '/tmp'],
      ...['--bind', home, HOME, '--chdir', HOME, '--'],
    ];
  }
}

/** Passes input and output on until the command has ended. Ends it at a limit. */
function finished(
  child: ChildProcess,
  { program, input, timeoutMicros, outputBytesMax }: SandboxCommand,
  signal: AbortSignal,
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
      for (const stream of [stdin, stdout, stderr]) stream?.destroy();
    };
    const stopped = (): void => fail(new SandboxError('ended', `the sandbox of ${program} was ended`));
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
      failure ??= new SandboxError('not-started', `${program} could not be started: ${error.message}`);
      settle(0);
    });
    // What it has started in the background ends too, and lets go of the output.
    child.on('exit', endAll);
    child.on('close', (code, killedBy) => settle(code ?? 128 + (killedBy === null ? 0 : constants.signals[killedBy])));
  });
}
