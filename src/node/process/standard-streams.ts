/** Standard input, output and errors of a process: the log of its host, or pipes to another process. */
import { Readable, Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import type { RunningProcess } from '../../core/environment.js';
import { withoutSecrets } from '../../core/secrets/known-secrets.js';
import { unguarded } from '../../sim/guard/gate.js';

/** Where output goes. */
export interface Sink {
  write(bytes: Uint8Array): void;
  /** The writing process has ended. */
  flush?(): void;
}

export const NOWHERE: Sink = { write: () => undefined };

/** Hands whole lines to the log of the host. */
export function logOf({ ambient }: RunningProcess, name: 'stdout' | 'stderr'): Sink {
  const decoder = new StringDecoder();
  let rest = '';
  const print = (line: string): void => {
    if (ambient.print?.(line, name === 'stderr') === true) unguarded(() => globalThis.console.log(withoutSecrets(line)));
  };
  const take = (): string => {
    const line = rest;
    rest = '';
    return line;
  };
  ambient.buffersLine?.(take);
  return {
    write(bytes) {
      const lines = (rest + decoder.write(bytes)).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) print(line);
    },
    flush() {
      if (rest !== '') print(take());
    },
  };
}

export class Output extends Writable {
  readonly isTTY = false;
  readonly fd: number;
  readonly #sink: Sink;

  constructor(fd: number, sink: Sink) {
    super();
    this.fd = fd;
    this.#sink = sink;
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, written: () => void): void {
    this.#sink.write(chunk);
    written();
  }

  /** As in Node, it stays usable. */
  override _destroy(error: Error | null, destroyed: (error: Error | null) => void): void {
    destroyed(error);
    (this as unknown as { _undestroy(): void })._undestroy();
  }
}

/** The end of a pipe from which a process reads. It keeps the process running while that waits for more. */
export class Input extends Readable {
  readonly #running: RunningProcess;
  #release: (() => void) | undefined;
  #isHeld = true;
  #hasEnded = false;

  constructor(running: RunningProcess) {
    super();
    this.#running = running;
    this.on('pause', () => this.#letGo());
    this.on('resume', () => this._read());
  }

  /** An input with this content and nothing more. */
  static of(running: RunningProcess, content: string | Uint8Array = ''): Input {
    const input = new Input(running);
    if (content.length > 0) input.arrives(Buffer.from(content));
    input.arrives(null);
    return input;
  }

  /** Null is the end. */
  arrives(bytes: Uint8Array | null): void {
    this.#hasEnded ||= bytes === null;
    this.#letGo();
    this.push(bytes);
  }

  /** For `fs.read` of the descriptor 0. Undefined if that would have to wait. */
  readNow(lengthMax: number): Uint8Array | undefined {
    if (this.readableLength === 0) return this.#hasEnded ? new Uint8Array() : undefined;
    return Buffer.from(this.read(Math.min(lengthMax, this.readableLength)) as Uint8Array);
  }

  override _read(): void {
    if (this.#isHeld && !this.#hasEnded && !this.destroyed) this.#release ??= this.#running.hold('PipeWrap');
  }

  override _destroy(error: Error | null, destroyed: (error: Error | null) => void): void {
    this.#letGo();
    destroyed(error);
  }

  ref(): this {
    this.#isHeld = true;
    if (this.readableFlowing === true) this._read();
    return this;
  }

  unref(): this {
    this.#isHeld = false;
    this.#letGo();
    return this;
  }

  #letGo(): void {
    this.#release?.();
    this.#release = undefined;
  }
}
