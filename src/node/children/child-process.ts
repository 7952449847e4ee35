/** `node:child_process` for one process. It starts programs of Node as further processes of the host; the guard refuses all others. */
import nodes from 'node:child_process';
import { promisify } from 'node:util';
import { pathOf } from '../fs/arguments.js';
import { stateError } from '../fs/errors.js';
import { NODE_PATH } from '../process/own-process.js';
import { refusalOf } from '../refusals.js';
import { type ChildOptions, ChildProcess } from './child.js';
import type { Family } from './family.js';

export interface ForkOptions extends ChildOptions {
  readonly execArgv?: readonly string[] | undefined;
  readonly execPath?: string | undefined;
  readonly silent?: boolean | undefined;
}

interface ExecOptions extends ChildOptions {
  readonly shell?: boolean | string;
  readonly encoding?: string | null;
  readonly maxBuffer?: number;
}

type Output = string | Buffer;
type ExecCallback = (error: Error | null, stdout: Output, stderr: Output) => void;

const OUTPUT_BYTES_MAX = 1_024 * 1_024;
/** A command in which a shell would only split words at spaces. */
const PLAIN_COMMAND = /^[\w\s./:=@,+-]*$/;

/** The arguments after the first: `[args][, options][, callback]`. */
function restOf<Options>(rest: readonly unknown[]): readonly [readonly string[], Partial<Options>, ExecCallback | undefined] {
  const options = rest.find((one) => typeof one === 'object' && one !== null && !Array.isArray(one)) ?? {};
  return [
    Array.isArray(rest[0]) ? rest[0].map(String) : [],
    options,
    rest.find((one) => typeof one === 'function') as ExecCallback | undefined,
  ];
}

/** The command line and options of a fork. */
export function forked(
  { own }: Family,
  path: unknown,
  args: readonly string[],
  options: ForkOptions,
): readonly [readonly string[], ChildOptions] {
  if ((options.execPath ?? NODE_PATH) !== NODE_PATH) throw refusalOf(own.running, `child_process.fork of ${options.execPath}`);
  const { stdio: given = options.silent === true ? 'pipe' : 'inherit' } = options;
  const stdio = typeof given === 'string' ? [given, given, given, 'ipc'] : given;
  if (!stdio.includes('ipc')) {
    throw stateError('ERR_CHILD_PROCESS_IPC_REQUIRED', "Forked processes must have an IPC channel, missing value 'ipc' in options.stdio");
  }
  const isEval = (word: string | undefined): boolean => word === '-e' || word === '--eval';
  const inherited = own.object.execArgv.filter((word, index, all) => !isEval(word) && !isEval(all[index - 1]));
  return [[...(options.execArgv ?? inherited), pathOf(path, 'modulePath'), ...args], { ...options, stdio }];
}

function collect(child: ChildProcess, command: string, options: ExecOptions, callback: ExecCallback | undefined): void {
  const { encoding = 'utf8', maxBuffer = OUTPUT_BYTES_MAX, killSignal } = options;
  let failure: Error | undefined;
  const outputs = (['stdout', 'stderr'] as const).map((name) => {
    const chunks: Buffer[] = [];
    let length = 0;
    child[name]?.on('data', (chunk: Output) => {
      chunks.push(Buffer.from(chunk));
      length += Buffer.byteLength(chunk);
      if (length <= maxBuffer) return;
      failure ??= Object.assign(new RangeError(`${name} maxBuffer length exceeded`), { code: 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER' });
      child.kill(killSignal);
    });
    return (): Output => {
      const bytes = Buffer.concat(chunks, Math.min(length, maxBuffer));
      return encoding !== null && Buffer.isEncoding(encoding) ? bytes.toString(encoding) : bytes;
    };
  });
  child.on('error', (error: Error) => (failure ??= error));
  child.on('close', (code: number | null, signal: string | null) => {
    const [stdout = '', stderr = ''] = outputs.map((output) => output());
    if (code !== 0)
      failure ??= Object.assign(new Error(`Command failed: ${command}\n${String(stderr)}`), { code, killed: child.killed, signal });
    callback?.(failure === undefined ? null : Object.assign(failure, { cmd: command }), stdout, stderr);
  });
}

function withPromise(start: (...args: unknown[]) => ChildProcess): unknown {
  const promised = (...args: unknown[]): Promise<unknown> => {
    let settle: ExecCallback = () => undefined;
    const promise = new Promise((resolve, reject) => {
      settle = (error, stdout, stderr) => (error === null ? resolve({ stdout, stderr }) : reject(Object.assign(error, { stdout, stderr })));
    });
    return Object.assign(promise, { child: start(...args, settle) });
  };
  return Object.defineProperty(start, promisify.custom, { value: promised });
}

export function childProcessModule(family: Family): object {
  const start = (api: string, file: unknown, args: readonly string[], options: ExecOptions): ChildProcess => {
    const usesShell = (options.shell ?? false) !== false;
    const command = [String(file), ...args].join(' ').trim();
    const [program = '', ...words] = usesShell ? command.split(/\s+/) : [String(file), ...args];
    if (program !== 'node' && program !== NODE_PATH) throw refusalOf(family.own.running, `child_process.${api} of ${program}`);
    if (usesShell && !PLAIN_COMMAND.test(command)) throw refusalOf(family.own.running, `child_process.${api} with a shell`);
    return new ChildProcess(family, words, options);
  };
  const execute = (api: string, file: unknown, rest: readonly unknown[]): ChildProcess => {
    const [args, options, callback] = restOf<ExecOptions>(rest);
    const child = start(api, file, args, { ...options, shell: api === 'exec' || (options.shell ?? false), stdio: 'pipe' });
    collect(child, [file, ...args].join(' '), options, callback);
    return child;
  };
  return {
    ...nodes,
    ChildProcess,
    fork(path: unknown, ...rest: unknown[]): ChildProcess {
      const [args, options] = restOf<ForkOptions>(rest);
      return new ChildProcess(family, ...forked(family, path, args, options));
    },
    spawn(file: unknown, ...rest: unknown[]): ChildProcess {
      const [args, options] = restOf<ExecOptions>(rest);
      return start('spawn', file, args, options);
    },
    execFile: withPromise((file, ...rest) => execute('execFile', file, rest)),
    exec: withPromise((command, ...rest) => execute('exec', command, rest)),
  };
}
