/**
 * Runs the commands of sandboxes as WebAssembly, each in a thread of its own: for machines where no process may be started. Compiled programs are
 * shared by all threads.
 */
import { readFile } from 'node:fs/promises';
import { Worker } from 'node:worker_threads';
import { type Bytes, type SandboxCommand, SandboxError } from '../../core/ports.js';
import { withMemoryBound } from '../wasm-memory.js';
import { closeFilesIn } from './close-files.js';
import type { CommandRunner, Finished } from './command-runner.js';
import type { WasmSettings } from './sandbox-settings.js';
import { WASM_THREAD } from './wasm-thread.js';

/** The types of Node do not declare this global. */
declare const WebAssembly: { compile(bytes: Uint8Array): Promise<object> };

type Message =
  | { readonly kind: 'written'; readonly fd: 1 | 2; readonly bytes: Uint8Array }
  | { readonly kind: 'too-large' | 'timeout' }
  | { readonly kind: 'exit'; readonly exitCode: number }
  | { readonly kind: 'trap' | 'not-started'; readonly why: string };

/** Exit code of a program that was ended by signal 6, as a process that fails an assertion. */
const ABORTED = 128 + 6;
const MEGABYTE = 1_048_576;
/** For the thread around the program. */
const HEAP_MEGABYTES_MAX = 64;
/** How long the thread of a stopped program has to close its files and end, before it is terminated. */
const STOP_MILLIS_MAX = 250;
const NOTHING = new Uint8Array(0);

export class WasmCommands implements CommandRunner {
  readonly programs: readonly string[];
  readonly #modules: ReadonlyMap<string, object>;
  readonly #fileBytesMax: number;

  private constructor(modules: ReadonlyMap<string, object>, fileBytesMax: number) {
    this.programs = [...modules.keys()].sort();
    this.#modules = modules;
    this.#fileBytesMax = fileBytesMax;
  }

  /** Compiles every program. Errors: `invalid-argument`, with the program and its file. */
  static async load({ programs, memoryBytesMax, fileBytesMax }: WasmSettings): Promise<WasmCommands> {
    const modules = new Map<string, object>();
    for (const [name, path] of Object.entries(programs)) {
      try {
        modules.set(name, await WebAssembly.compile(withMemoryBound(await readFile(path), memoryBytesMax / MEGABYTE)));
      } catch (error) {
        throw new SandboxError(
          'invalid-argument',
          `program ${name} of the sandboxes, ${path}, cannot be compiled: ${String(error)} (memoryBytesMax is ${memoryBytesMax})`,
        );
      }
    }
    return new WasmCommands(modules, fileBytesMax);
  }

  /** Threads can be started everywhere. */
  check(): Promise<void> {
    return Promise.resolve();
  }

  run(home: string, command: SandboxCommand, signal: AbortSignal): Promise<Finished> {
    const { program, args = [], input = NOTHING, timeoutMicros, outputBytesMax } = command;
    const written: Record<1 | 2, Bytes[]> = { 1: [], 2: [] };
    return new Promise((resolve, reject) => {
      const stop = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
      const thread = new Worker(WASM_THREAD, {
        eval: true,
        execArgv: ['--no-warnings'],
        env: {},
        resourceLimits: { maxOldGenerationSizeMb: HEAP_MEGABYTES_MAX },
        workerData: {
          module: this.#modules.get(program),
          args: [program, ...args],
          home,
          input: new Uint8Array(input),
          stop,
          endNanos: process.hrtime.bigint() + BigInt(Math.ceil(timeoutMicros)) * 1_000n,
          outputBytesMax,
          writtenBytesMax: this.#fileBytesMax,
        },
      });
      const exited = new Promise((done) => thread.once('exit', done));
      // The files belong to the thread until it has ended.
      const end = (settle: () => void): void => {
        clearTimeout(deadline);
        signal.removeEventListener('abort', stopped);
        thread.removeAllListeners('message');
        Atomics.store(stop, 0, 1);
        Atomics.notify(stop, 0);
        const overdue = setTimeout(() => void thread.terminate(), STOP_MILLIS_MAX);
        void exited.then((exitCode) => {
          clearTimeout(overdue);
          if (exitCode !== 0) closeFilesIn(home);
          settle();
        });
      };
      const fail = (code: ConstructorParameters<typeof SandboxError>[0], why: string): void =>
        end(() => reject(new SandboxError(code, `${program} ${why}`)));
      const finish = (exitCode: number, errors: readonly Bytes[]): void =>
        end(() => resolve({ exitCode, output: Buffer.concat(written[1]), errors: Buffer.concat(errors) }));
      const stopped = (): void => fail('ended', 'was ended with its sandbox');
      const late = (): void => fail('timeout', `has not ended within ${timeoutMicros} µs`);
      const deadline = setTimeout(late, Math.ceil(timeoutMicros / 1_000));
      signal.addEventListener('abort', stopped);
      thread.on('message', (message: Message) => {
        switch (message.kind) {
          case 'written':
            return void written[message.fd].push(message.bytes);
          case 'too-large':
            return fail('too-large', `has written more than ${outputBytesMax} bytes`);
          case 'timeout':
            return late();
          case 'exit':
            return finish(message.exitCode, written[2]);
          case 'trap':
            return finish(ABORTED, [...written[2], Buffer.from(message.why)]);
          case 'not-started':
            return fail('not-started', `could not be started: ${message.why}`);
        }
      });
      thread.on('error', (error: Error) => fail('not-started', `could not be run: ${error.message}`));
    });
  }
}
