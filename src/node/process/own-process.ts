/** The `process` object and the `console` of a program that runs as a process of its own. */
import { Console } from 'node:console';
import { EventEmitter } from 'node:events';
import { Readable, Writable } from 'node:stream';
import type { ProgramOptions, RunningProcess } from '../../core/environment.js';
import { unguarded } from '../../sim/guard/gate.js';
import { UMASK } from '../fs/contents.js';
import { WORKING_DIRECTORY } from '../loader/places.js';
import { ownReport } from './report.js';

/** Thrown by `process.exit`, which never returns. The process is gone by then, so nothing else that it does has an effect. */
class ProcessExited extends Error {
  override readonly name = 'ProcessExited';
}

const NODE_PATH = '/usr/local/bin/node';
const FIRST_PID = 100;
const SIGNAL_CODES = { SIGHUP: 129, SIGINT: 130, SIGKILL: 137, SIGTERM: 143 } as const;
type Signal = keyof typeof SIGNAL_CODES;

/** Of the tool's own process, and the same for every process of a machine. */
const SHARED = [
  'allowedNodeEnvironmentFlags',
  'arch',
  'config',
  'cpuUsage',
  'features',
  'hrtime',
  'memoryUsage',
  'platform',
  'release',
  'version',
  'versions',
] as const;

/** Hands over whole lines. */
class Output extends Writable {
  readonly isTTY = false;
  readonly fd: number;
  readonly #print: (line: string) => void;
  #rest = '';

  constructor(fd: number, print: (line: string) => void) {
    super({ decodeStrings: false });
    this.fd = fd;
    this.#print = print;
  }

  override _write(chunk: string | Uint8Array, _encoding: BufferEncoding, written: () => void): void {
    const parts = (this.#rest + (typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString())).split('\n');
    this.#rest = parts.pop() ?? '';
    for (const line of parts) this.#print(line);
    written();
  }

  /** Hands over a last line without its end. */
  flush(): void {
    if (this.#rest !== '') this.#print(this.#rest);
    this.#rest = '';
  }
}

export class OwnProcess extends EventEmitter {
  exitCode: number | string | undefined;
  getBuiltinModule: ((name: string) => unknown) | undefined;
  loadEnvFile: ((path?: string | URL) => void) | undefined;
  readonly title = 'node';
  readonly pid: number;
  readonly ppid = 1;
  readonly report = ownReport();
  readonly argv: readonly string[];
  readonly argv0 = 'node';
  readonly execPath = NODE_PATH;
  readonly execArgv: readonly string[] = [];
  readonly env: Record<string, string>;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly stdin = Readable.from([]);
  readonly cwd = (): string => WORKING_DIRECTORY;
  readonly console: Console;
  /** Resolves to the exit code, unless a supervisor starts the program again. */
  readonly finished: Promise<number>;
  readonly #process: RunningProcess;
  readonly #startedMicros: number;
  #finish: (code: number) => void = () => undefined;
  #isExiting = false;
  #hasEnded = false;
  #hasHandlerFailed = false;

  constructor(process: RunningProcess, path: string, { env = {}, args = [] }: ProgramOptions) {
    super();
    this.#process = process;
    this.pid = FIRST_PID + process.incarnation;
    this.argv = [NODE_PATH, path, ...args];
    this.env = { HOSTNAME: process.node, ...env };
    const print = (line: string): void => {
      if (!this.#hasEnded && process.ambient.print?.(line) === true) unguarded(() => globalThis.console.log(line));
    };
    this.stdout = new Output(1, print);
    this.stderr = new Output(2, print);
    this.#startedMicros = process.ambient.monotonicMicros();
    this.console = new Console({ stdout: this.stdout, stderr: this.stderr });
    this.finished = new Promise((resolve) => {
      this.#finish = resolve;
    });
    for (const name of SHARED) Object.defineProperty(this, name, { value: globalThis.process[name], writable: true, enumerable: true });
    process.platform.lifecycle.onStop(() => {
      this.kill(this.pid, 'SIGTERM');
      // The program ends by itself, or is killed when it takes too long.
      return new Promise<never>(() => undefined);
    });
    process.onUncaught((error, origin) => this.takes(error, origin));
  }

  /** Ends the process when nothing is left to wait for, as Node does. `isSettled` says whether the top-level code has run to its end. */
  endWhenIdle(isSettled: () => boolean): void {
    this.#process.onIdle(() => {
      const code = isSettled() ? this.#code : 13;
      if (code !== 13) this.emit('beforeExit', code);
      if (this.#process.isIdle()) this.#end(code);
    });
  }

  get #code(): number {
    return Number(this.exitCode ?? 0);
  }

  /** Whether the program handles an error that nothing caught. Throws what its handler throws, which is fatal, as in Node. */
  takes(error: unknown, origin: 'uncaughtException' | 'unhandledRejection'): boolean {
    if (error instanceof ProcessExited) return true;
    if (this.#hasHandlerFailed) return false;
    const isRejection = origin === 'unhandledRejection' && this.listenerCount(origin) > 0;
    try {
      if (isRejection) return this.emit(origin, error, Promise.resolve());
      this.emit('uncaughtExceptionMonitor', error, origin);
      return this.emit('uncaughtException', error, origin);
    } catch (thrown) {
      this.#hasHandlerFailed = !isRejection;
      if (this.takes(thrown, 'uncaughtException')) return true;
      throw thrown;
    }
  }

  #end(code: number): void {
    if (this.#hasEnded) return;
    this.exitCode = code;
    if (!this.#isExiting) {
      this.#isExiting = true;
      this.emit('exit', code);
    }
    const final = this.#code;
    this.stdout.flush();
    this.stderr.flush();
    this.#hasEnded = true;
    if (this.#process.exit(final)) this.#finish(final);
  }

  exit = (code?: number | string): never => {
    this.#end(Number(code ?? this.exitCode ?? 0));
    throw new ProcessExited(`process ${this.pid} of ${this.#process.node} has exited`);
  };

  reallyExit = this.exit;

  abort = (): never => this.exit(134);

  kill = (pid: number, signal: Signal | 0 = 'SIGTERM'): true => {
    if (pid !== this.pid) throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH', syscall: 'kill' });
    if (signal === 0) return true;
    if (signal === 'SIGKILL' || !this.emit(signal, signal)) this.#end(SIGNAL_CODES[signal] ?? 1);
    return true;
  };

  /** `sim.buggify` for a program that cannot import it: `process.buggify?.('name')` is undefined in production. */
  buggify = (point: string): boolean => this.#process.platform.buggify(point);

  /** The mask is fixed. The simulated disk lets every process read and write every file. */
  umask = (): number => UMASK;

  /** Stack traces always use the source maps of TypeScript. */
  setSourceMapsEnabled = (): void => undefined;

  uptime = (): number => (this.#process.ambient.monotonicMicros() - this.#startedMicros) / 1e6;

  nextTick = (callback: (...args: unknown[]) => void, ...args: unknown[]): void => globalThis.process.nextTick(callback, ...args);

  emitWarning = (warning: string | Error, type?: string | { readonly type?: string }): void => {
    const name = typeof type === 'string' ? type : (type?.type ?? 'Warning');
    const error = typeof warning === 'string' ? Object.assign(new Error(warning), { name }) : warning;
    this.nextTick(() => {
      this.emit('warning', error);
      this.stderr.write(`(node:${this.pid}) ${error.name}: ${error.message}\n`);
    });
  };
}
