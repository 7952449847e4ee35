/** A further process of Node on the same host, as its parent sees it. */
import { EventEmitter } from 'node:events';
import { posix } from 'node:path';
import { Writable } from 'node:stream';
import { inspect } from 'node:util';
import type { ChildKind } from '../../core/environment.js';
import { USER } from '../../sim/disk/attributes.js';
import { pathOf } from '../fs/arguments.js';
import { AbortError } from '../fs/errors.js';
import { NODE_PATH, type OwnProcess, signalNamed } from '../process/own-process.js';
import { Input, NOWHERE, type Sink } from '../process/standard-streams.js';
import { refusalOf } from '../refusals.js';
import { systemError } from '../system-error.js';
import { commandLineOf, scriptOf } from './command-line.js';
import { type ChildModules, type Family, Hold, Line } from './family.js';
import { ChannelEnd } from './ipc.js';
import { ERRNO } from '../linux/constants.js';

export interface ChildOptions {
  readonly argv0?: string | undefined;
  readonly cwd?: string | URL | undefined;
  readonly env?: Readonly<Record<string, unknown>> | undefined;
  readonly stdio?: string | readonly unknown[] | undefined;
  readonly serialization?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
  readonly timeout?: number | undefined;
  readonly killSignal?: string | number | undefined;
}

type Stdio = 'pipe' | 'inherit' | 'ignore';

/** The end of a pipe into which a process writes. */
export function pipeTo(input: () => Input | undefined, line: Line): Writable {
  const post = (bytes: Uint8Array | null): void => line.post(() => input()?.arrives(bytes));
  return new Writable({
    write(bytes: Uint8Array, _encoding, written) {
      post(Buffer.from(bytes));
      written();
    },
    destroy(error, destroyed) {
      post(null);
      destroyed(error);
    },
  });
}

export function sinkTo(input: Input, line: Line): Sink {
  return {
    write(bytes) {
      const copy = Buffer.from(bytes);
      line.post(() => input.arrives(copy));
    },
  };
}

function stdioOf({ running, object }: OwnProcess, given: readonly unknown[]): readonly Stdio[] {
  const own = [object.stdin, object.stdout, object.stderr];
  if (given.slice(own.length).some((one) => one !== 'ipc' && (one ?? 'ignore') !== 'ignore'))
    throw refusalOf(running, 'further pipes in the option stdio');
  return own.map((stream, fd) => {
    const wanted = given[fd] ?? 'pipe';
    if (wanted === 'inherit' || wanted === fd || wanted === stream) return 'inherit';
    if (wanted === 'pipe' || wanted === 'overlapped') return 'pipe';
    if (wanted === 'ignore' || wanted === 'ipc') return 'ignore';
    throw refusalOf(running, 'a file or stream in the option stdio');
  });
}

/** An error that ends a child is a matter of its parent, as in Node. The run says so, since it may be the bug that a test looks for. */
function noteFailure({ running }: OwnProcess, kind: ChildKind, error: unknown): void {
  const what = error instanceof Error ? `${error.name}: ${error.message.split('\n')[0]}` : inspect(error);
  const advice = kind === 'cluster worker' ? '' : ' That does not fail the run: check its exit code.';
  running.caveat({
    id: `child-failed/${running.platform.node}`,
    text: `A child process of ${running.platform.node} ended with an error that nothing caught (${what}).${advice}`,
  });
}

export class ChildProcess extends EventEmitter {
  pid: number | undefined;
  connected = false;
  killed = false;
  exitCode: number | null = null;
  signalCode: NodeJS.Signals | null = null;
  readonly spawnfile = NODE_PATH;
  readonly spawnargs: readonly string[];
  readonly stdin: Writable | null;
  readonly stdout: Input | null;
  readonly stderr: Input | null;
  readonly stdio: readonly unknown[];
  readonly #hold: Hold;
  #child: OwnProcess | undefined;

  /** @param lines to the child and from it, for those who post more than messages */
  constructor(
    family: Family,
    words: readonly string[],
    options: ChildOptions,
    kind: ChildKind = 'process',
    modules: ChildModules = () => ({}),
    [down, up]: readonly [Line, Line] = [new Line(), new Line()],
  ) {
    super();
    const { own } = family;
    const { running, launch } = own;
    const given = typeof options.stdio === 'string' ? Array<string>(3).fill(options.stdio) : (options.stdio ?? []);
    const [stdin, stdout, stderr] = stdioOf(own, given);
    const directory = posix.resolve(launch.surroundings.directory, pathOf(options.cwd ?? '.', 'options.cwd'));
    if ((options.uid ?? USER) !== USER || (options.gid ?? USER) !== USER) throw refusalOf(running, 'a child process of another user');
    const commandLine = commandLineOf(running, words);
    const [script, args] = scriptOf(commandLine, directory) ?? [];
    if (script === undefined || args === undefined) throw refusalOf(running, 'node without a script');
    this.spawnargs = [options.argv0 ?? NODE_PATH, ...words];
    this.stdin = stdin === 'pipe' ? pipeTo(() => this.#child?.launch.stdin, down) : null;
    this.stdout = stdout === 'pipe' ? new Input(running) : null;
    this.stderr = stderr === 'pipe' ? new Input(running) : null;
    this.stdio = [this.stdin, this.stdout, this.stderr];
    this.#hold = new Hold(running, 'ProcessWrap');
    up.open(running);
    if (options.cwd !== undefined && !own.files.existsSync(`${directory}/`)) {
      process.nextTick(() => this.#exited(-ERRNO.ENOENT, null, systemError('ENOENT', `spawn ${NODE_PATH}`)));
      return;
    }
    const sink = (input: Input | null, how: Stdio | undefined, parents: Sink): Sink =>
      input === null ? (how === 'inherit' ? parents : NOWHERE) : sinkTo(input, up);
    const child: OwnProcess = family.start(
      kind,
      script,
      (started) => ({
        args,
        argv0: options.argv0,
        execArgv: commandLine.execArgv,
        env: options.env ?? own.object.env,
        surroundings: { ...launch.surroundings, directory },
        stdin: stdin === 'pipe' ? new Input(started) : Input.of(started),
        stdout: sink(this.stdout, stdout, launch.stdout),
        stderr: sink(this.stderr, stderr, launch.stderr),
        ppid: running.pid,
        failed: (error) => {
          // Without frames, whose paths and number differ between machines.
          child.console.error(error instanceof Error ? `${error.name}: ${error.message}` : error);
          noteFailure(own, kind, error);
        },
      }),
      (started) => {
        down.open(started.own.running);
        return modules(started);
      },
    );
    this.#child = child;
    this.pid = child.running.pid;
    const channel = given.includes('ipc') ? this.#connect(own, child, [down, up], options) : undefined;
    running.onEnded(() => this.stdin?.destroy());
    child.running.onEnded(() => {
      const { code = 1, signal } = child.ending ?? {};
      up.post(() => channel?.close());
      up.post(() => this.#exited(signal === undefined ? code : null, signal ?? null));
    });
    process.nextTick(() => this.emit('spawn'));
    this.#limit(options);
  }

  kill(signal: unknown = 'SIGTERM'): boolean {
    const name = signalNamed(signal);
    if (this.#child === undefined) return false;
    if (name !== 0 && this.#child.running.isAlive()) this.#child.signal(name);
    this.killed = true;
    return true;
  }

  ref(): void {
    this.#hold.ref();
  }

  unref(): void {
    this.#hold.unref();
  }

  [Symbol.dispose](): void {
    if (!this.killed) this.kill();
  }

  #connect(parent: OwnProcess, child: OwnProcess, [down, up]: readonly [Line, Line], { serialization }: ChildOptions): ChannelEnd {
    const near = new ChannelEnd(this, parent.running, down, serialization);
    const far = new ChannelEnd(child.object, child.running, up, serialization);
    [near.peer, far.peer] = [far, near];
    far.holdWhileHeard();
    parent.running.onEnded(() => down.post(() => far.close()));
    return near;
  }

  #limit({ timeout = 0, signal, killSignal }: ChildOptions): void {
    const timer = timeout > 0 ? setTimeout(() => this.kill(killSignal), timeout) : undefined;
    const abort = (): void => {
      if (signal !== undefined && this.kill(killSignal)) this.emit('error', new AbortError(signal));
    };
    if (signal?.aborted === true) process.nextTick(abort);
    else signal?.addEventListener('abort', abort, { once: true });
    this.once('exit', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    });
  }

  /** @param error why it could not start */
  #exited(code: number | null, signal: NodeJS.Signals | null, error?: Error): void {
    [this.exitCode, this.signalCode, this.#child] = [code, signal, undefined];
    this.#hold.end();
    this.stdin?.destroy();
    const open = new Set([this.stdout, this.stderr].filter((one): one is Input => one !== null && !one.closed));
    const closeIfLast = (): void => {
      if (open.size === 0) this.emit('close', code, signal);
    };
    if (error === undefined) this.emit('exit', code, signal);
    else this.emit('error', error);
    closeIfLast();
    for (const input of open) {
      input.once('close', () => {
        open.delete(input);
        closeIfLast();
      });
      input.arrives(null);
      // As in Node, output that nobody reads is dropped.
      if (input.listenerCount('readable') === 0) process.nextTick(() => input.resume());
    }
  }
}
