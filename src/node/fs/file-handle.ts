/** Node's `FileHandle`: an open file whose functions return promises. */
import { EventEmitter } from 'node:events';
import type { ReadStream, Stats, WriteStream } from 'node:fs';
import { createInterface, type Interface } from 'node:readline';
import { ReadableStream } from 'node:stream/web';
import type { ContentFunctions } from './contents.js';
import { stateError, systemError } from './errors.js';
import type { Steps } from './steps.js';
import { readTransfer, writeTransfer } from './transfers.js';
import type { Options } from './arguments.js';

/** What handles need of the disk that they belong to. */
export interface HandleFunctions {
  readonly contents: ContentFunctions;
  run<T>(steps: Steps<T>): Promise<T>;
  writeFile(fd: number, data: unknown, options: unknown): Promise<void>;
  createReadStream(options: Options): ReadStream;
  createWriteStream(options: Options): WriteStream;
}

export class FileHandle extends EventEmitter {
  readonly #functions: HandleFunctions;
  #fd: number;
  /** Calls that still use the file. It closes after them. */
  #uses = 0;
  #unused: (() => void) | undefined;
  #closing: Promise<void> | undefined;
  #locked = false;

  constructor(fd: number, functions: HandleFunctions) {
    super();
    this.#fd = fd;
    this.#functions = functions;
  }

  get fd(): number {
    return this.#fd;
  }

  appendFile(data: unknown, options?: unknown): Promise<void> {
    return this.writeFile(data, options);
  }

  chmod(mode: unknown): Promise<void> {
    return this.#run('fchmod', ({ fchmod }, fd) => fchmod(fd, mode));
  }

  chown(user: unknown, group: unknown): Promise<void> {
    return this.#run('fchown', ({ fchown }, fd) => fchown(fd, user, group));
  }

  datasync(): Promise<void> {
    return this.#run('fdatasync', ({ fdatasync }, fd) => fdatasync(fd));
  }

  sync(): Promise<void> {
    return this.#run('fsync', ({ fsync }, fd) => fsync(fd));
  }

  async read(...given: readonly unknown[]): Promise<{ bytesRead: number; buffer: unknown }> {
    const { buffer, bytes, position } = readTransfer(given);
    return { bytesRead: await this.#run('read', ({ read }, fd) => read(fd, bytes, position)), buffer };
  }

  async readv(buffers: unknown, position?: unknown): Promise<{ bytesRead: number; buffers: unknown }> {
    return { bytesRead: await this.#run('readv', ({ readv }, fd) => readv(fd, buffers, position)), buffers };
  }

  readFile(options?: unknown): Promise<Buffer | string> {
    return this.#run('readFile', ({ readFile }, fd) => readFile(fd, options));
  }

  readLines(options?: Options): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Number.POSITIVE_INFINITY });
  }

  stat(options?: unknown): Promise<Stats> {
    return this.#run('fstat', ({ fstat }, fd) => fstat(fd, options));
  }

  truncate(length: unknown = 0): Promise<void> {
    return this.#run('ftruncate', ({ ftruncate }, fd) => ftruncate(fd, length));
  }

  utimes(accessed: unknown, modified: unknown): Promise<void> {
    return this.#run('futimes', ({ futimes }, fd) => futimes(fd, accessed, modified));
  }

  async write(...given: readonly unknown[]): Promise<{ bytesWritten: number; buffer: unknown }> {
    const { buffer, bytes, position } = writeTransfer(given);
    const bytesWritten = bytes.length === 0 ? 0 : await this.#run('write', ({ write }, fd) => write(fd, bytes, position));
    return { bytesWritten, buffer };
  }

  async writev(buffers: unknown, position?: unknown): Promise<{ bytesWritten: number; buffers: unknown }> {
    return { bytesWritten: await this.#run('writev', ({ writev }, fd) => writev(fd, buffers, position)), buffers };
  }

  writeFile(data: unknown, options?: unknown): Promise<void> {
    return this.#use('writeFile', (fd) => this.#functions.writeFile(fd, data, options));
  }

  /** Closes the file after the calls that still use it. */
  close(): Promise<void> {
    if (this.#closing !== undefined) return this.#closing;
    if (this.#fd === -1) return Promise.resolve();
    const { contents, run } = this.#functions;
    const fd = this.#fd;
    this.#closing = (async () => {
      if (this.#uses > 0) await new Promise<void>((resolve) => (this.#unused = resolve));
      this.#fd = -1;
      await run(contents.close(fd));
    })().finally(() => {
      this.#closing = undefined;
    });
    this.emit('close');
    return this.#closing;
  }

  createReadStream(options?: Options): ReadStream {
    return this.#functions.createReadStream({ ...options, fd: this });
  }

  createWriteStream(options?: Options): WriteStream {
    return this.#functions.createWriteStream({ ...options, fd: this });
  }

  readableWebStream(): ReadableStream<Uint8Array> {
    if (this.#fd === -1) throw stateError('ERR_INVALID_STATE', 'Invalid state: The FileHandle is closed');
    if (this.#locked) throw stateError('ERR_INVALID_STATE', 'Invalid state: The FileHandle is locked');
    this.#locked = true;
    return new ReadableStream<Uint8Array>({
      pull: async (controller) => {
        const bytes = new Uint8Array(64 * 1024);
        const { bytesRead } = await this.read(bytes, 0, bytes.length, null);
        if (bytesRead === 0) controller.close();
        else controller.enqueue(bytes.subarray(0, bytesRead));
      },
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #run<T>(name: string, steps: (contents: ContentFunctions, fd: number) => Steps<T>): Promise<T> {
    const { contents, run } = this.#functions;
    return this.#use(name, (fd) => run(steps(contents, fd)));
  }

  async #use<T>(name: string, body: (fd: number) => Promise<T>): Promise<T> {
    if (this.#fd === -1) throw Object.assign(new Error('file closed'), { code: 'EBADF', syscall: name });
    if (this.#closing !== undefined) throw systemError('EBADF', name);
    this.#uses++;
    try {
      return await body(this.#fd);
    } finally {
      if (--this.#uses === 0) this.#unused?.();
    }
  }
}
