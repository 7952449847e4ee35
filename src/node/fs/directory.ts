/** Node's `Dir`: the entries of a directory, one by one. They are those of the moment when it was opened. */
import type { Dirent } from 'node:fs';
import { promisify } from 'node:util';
import { type Callback, callbackOf } from './arguments.js';
import { stateError, typeError } from './errors.js';

const closedError = (): Error => stateError('ERR_DIR_CLOSED', 'Directory handle was closed');

export class Dir {
  readonly #path: string;
  readonly #entries: Dirent[];
  #closed = false;
  /** Asynchronous reads that have not called back. */
  #reads = 0;

  constructor(path: string | undefined, entries: readonly Dirent[]) {
    if (path === undefined) throw typeError('ERR_MISSING_ARGS', 'The "handle" argument must be specified');
    this.#path = path;
    this.#entries = [...entries];
  }

  get path(): string {
    if (#path in this) return this.#path;
    throw typeError('ERR_INVALID_THIS', 'Value of "this" must be of type Dir');
  }

  read(): Promise<Dirent | null>;
  read(callback: Callback): void;
  read(callback?: Callback): Promise<unknown> | void {
    if (callback === undefined) return promisify((done: Callback) => this.read(done))();
    if (this.#closed) throw closedError();
    callbackOf(callback, 'callback');
    const entry = this.#entries.shift() ?? null;
    this.#reads++;
    process.nextTick(() => {
      this.#reads--;
      callback(null, entry);
    });
  }

  readSync(): Dirent | null {
    this.#checkSync();
    return this.#entries.shift() ?? null;
  }

  close(): Promise<void>;
  close(callback: Callback): void;
  close(callback?: Callback): Promise<unknown> | void {
    if (callback === undefined) return promisify((done: Callback) => this.close(done))();
    callbackOf(callback, 'callback');
    const error = this.#closed ? closedError() : null;
    this.#closed = true;
    process.nextTick(() => callback(error));
  }

  closeSync(): void {
    this.#checkSync();
    this.#closed = true;
  }

  async *entries(): AsyncGenerator<Dirent, void> {
    try {
      for (let entry = await this.read(); entry !== null; entry = await this.read()) yield entry;
    } finally {
      await this.close();
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<Dirent, void> {
    return this.entries();
  }

  [Symbol.dispose](): void {
    if (!this.#closed) this.closeSync();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#closed) await this.close();
  }

  #checkSync(): void {
    if (this.#closed) throw closedError();
    if (this.#reads === 0) return;
    throw stateError(
      'ERR_DIR_CONCURRENT_OPERATION',
      'Cannot do synchronous work on directory handle with concurrent asynchronous operations',
    );
  }
}
