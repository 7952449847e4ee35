/**
 * Runs the embedded model checker in its own thread, with bounds on time and memory. A session answers one call after the other.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { ModelCheckError } from './model-check-error.js';
import type { Bounds } from './model-checker.js';
import { engineText } from './tla/parenthesize.js';
import { withMemoryBound } from '../../../src/real/wasm-memory.js';

/** Functions of the package `tla-checker`. They take strings and return JSON. */
export type EngineFunction = 'check_spec_with_options' | 'explore_init' | 'explore_next' | 'explore_invariants' | 'explore_eval';

/** The code of the thread. It is a string, because a thread cannot load TypeScript, and tests run from the sources. */
const THREAD = `
const { parentPort, workerData } = require('node:worker_threads');
const ready = import(workerData.entry).then((engine) => ({ engine, memory: engine.initSync({ module: workerData.wasm }).memory }));
parentPort.on('message', async ({ name, args }) => {
  const { engine, memory } = await ready;
  try {
    parentPort.postMessage({ ok: true, text: engine[name](...args) });
  } catch (error) {
    parentPort.postMessage({ ok: false, text: String(error), bytes: memory.buffer.byteLength });
  }
});
`;

/** The types of Node do not declare this global. */
declare const WebAssembly: { readonly Module: new (bytes: Uint8Array) => object };

const { resolve: pathOf } = createRequire(import.meta.url);
const modules = new Map<number, object>();

/** The engine with this memory bound. Threads share the compiled module. */
function compiled(megabytes: number): object {
  const module =
    modules.get(megabytes) ?? new WebAssembly.Module(withMemoryBound(readFileSync(pathOf('tla-checker/tla_checker_bg.wasm')), megabytes));
  modules.set(megabytes, module);
  return module;
}

type Reply = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly text: string; readonly bytes: number };

interface Call {
  resolve(text: string): void;
  reject(error: Error): void;
}

export class EmbeddedSession {
  readonly #bounds: Bounds;
  readonly #worker: Worker;
  readonly #deadline: NodeJS.Timeout;
  readonly #calls: Call[] = [];
  #spec: { readonly source: string; readonly text: string } | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #abort = (): void => this.#fail(this.#signal?.reason as Error);
  #failure: Error | undefined;

  /** The bounds on time and memory apply to the whole session. */
  constructor(bounds: Bounds, signal?: AbortSignal) {
    signal?.throwIfAborted();
    this.#bounds = bounds;
    this.#signal = signal;
    const entry = pathToFileURL(pathOf('tla-checker')).href;
    this.#worker = new Worker(THREAD, {
      eval: true,
      execArgv: [],
      workerData: { entry, wasm: compiled(bounds.megabytes) },
      stdout: true,
      stderr: true,
    });
    this.#deadline = setTimeout(() => {
      this.#fail(
        new ModelCheckError(
          'time-bound',
          `the embedded model checker did not finish within ${bounds.seconds} s; allow more time, or check a smaller model`,
        ),
      );
    }, bounds.seconds * 1_000);
    signal?.addEventListener('abort', this.#abort);
    this.#worker.on('message', (reply: Reply) => this.#answer(reply));
    this.#worker.on('error', (error: Error) => this.#fail(this.#crashed(error.message)));
    this.#worker.on('exit', (code) => this.#fail(this.#crashed(`its thread ended with code ${code}`)));
  }

  /**
   * Calls a function with the source of a module and further arguments. Rejects with `TlaSyntaxError` when the module cannot be read. Rejects
   * with `ModelCheckError` when a bound is reached or the engine fails, and when aborted. Then every later call rejects too.
   */
  async call(name: EngineFunction, source: string, ...others: readonly string[]): Promise<string> {
    if (this.#failure !== undefined) throw this.#failure;
    // Most calls are about the same module.
    if (this.#spec?.source !== source) this.#spec = { source, text: engineText(source).text };
    const args = [this.#spec.text, ...others];
    return new Promise((resolve, reject) => {
      this.#calls.push({ resolve, reject });
      this.#worker.postMessage({ name, args });
    });
  }

  async close(): Promise<void> {
    clearTimeout(this.#deadline);
    this.#signal?.removeEventListener('abort', this.#abort);
    this.#worker.removeAllListeners('exit');
    await this.#worker.terminate();
  }

  #answer(reply: Reply): void {
    if (reply.ok) {
      this.#calls.shift()?.resolve(reply.text);
      return;
    }
    // The engine reports all internal errors in the same way. Its tables double when they grow, so it may run out of memory long before it
    // has used all of it. An error after a quarter of the memory is taken for that.
    const exhausted = reply.bytes > (this.#bounds.megabytes * 1_048_576) / 4;
    this.#fail(
      exhausted
        ? new ModelCheckError(
            'memory-bound',
            `the embedded model checker needs more than ${this.#bounds.megabytes} MB; check a smaller model`,
          )
        : this.#crashed(reply.text),
    );
  }

  #crashed(why: string): ModelCheckError {
    return new ModelCheckError('engine-failed', `the embedded model checker failed: ${why}`);
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    for (const { reject } of this.#calls.splice(0)) reject(error);
    void this.close();
  }
}
