/** The forms in which Node has each file function: synchronous, with a callback, and with a promise. */
import { AsyncResource } from 'node:async_hooks';
import { promisify } from 'node:util';
import type { Session } from '../../sim/disk/session.js';
import { callbackOf, descriptor } from './arguments.js';
import { isSystemCode } from './errors.js';
import { codeOf } from './names.js';
import { promised, runLater, runNow, type Steps } from './steps.js';
import type { Transfer } from './transfers.js';

export type Func = (...args: unknown[]) => unknown;
/** A function of files that is written once for all of its forms. */
export type StepsFunction = (...args: unknown[]) => Steps<unknown>;

type TransferSteps = (fd: number, bytes: Uint8Array, position: unknown) => Steps<number>;

export class Forms {
  readonly #disk: Session;

  constructor(disk: Session) {
    this.#disk = disk;
  }

  run<T>(steps: Steps<T>): Promise<T> {
    return promised(this.#disk, steps);
  }

  immediate(steps: StepsFunction): Func {
    const disk = this.#disk;
    return function self(...args) {
      try {
        return runNow(disk, steps(...args));
      } catch (error) {
        throw startingAt(error, self);
      }
    };
  }

  withPromise(steps: StepsFunction): Func {
    const disk = this.#disk;
    return async function self(...args) {
      try {
        return await promised(disk, steps(...args));
      } catch (error) {
        throw awaitedAt(error, self);
      }
    };
  }

  /** @param name of the callback in Node's message */
  withCallback(steps: StepsFunction, name?: string): Func {
    return (...given) => {
      const { args, callback } = splitCallback(given);
      if (callback === undefined) missing(steps(...args), name);
      this.#submit(steps(...args), callback, (value) => (value === undefined ? [] : [value]));
    };
  }

  /** For `exists`, whose callback gets no error. */
  withAnswer(steps: (...args: unknown[]) => Steps<boolean>): Func {
    const form: Func = (path, callback) => {
      const answer = AsyncResource.bind(callbackOf(callback)) as (value: boolean) => void;
      runLater(this.#disk, steps(path), { resolve: answer, reject: () => answer(false) });
    };
    return withPromisified(form, (path) => this.run(steps(path)));
  }

  /** For `read` and `write`, whose callback also gets the buffer. `count` names the number of bytes in the result of a promise. */
  transfer(count: string, parse: (args: readonly unknown[]) => Transfer, steps: TransferSteps): Func {
    const form: Func = (fd, ...given) => {
      const { args, callback } = splitCallback(given);
      const number = descriptor(fd);
      const { buffer, bytes, position } = parse(args);
      this.#submit(steps(number, bytes, position), callback, (value) => [value ?? 0, buffer]);
    };
    return withPromisified(form, async (fd, ...args) => {
      const { buffer, bytes, position } = parse(args);
      return { [count]: await this.run(steps(descriptor(fd), bytes, position)), buffer };
    });
  }

  /** For `readv` and `writev`. */
  vector(count: string, steps: (fd: unknown, buffers: unknown, position: unknown) => Steps<number>): Func {
    const form: Func = (fd, buffers, ...given) => {
      const { args, callback } = splitCallback(given);
      this.#submit(steps(fd, buffers, args[0]), callback, (value) => [value ?? 0, buffers]);
    };
    return withPromisified(form, async (fd, buffers, position) => ({ [count]: await this.run(steps(fd, buffers, position)), buffers }));
  }

  /** @param results the arguments of the callback after the error. They get undefined if it fails. */
  #submit<T>(steps: Steps<T>, last: unknown, results: (value: T | undefined) => unknown[]): void {
    const callback = AsyncResource.bind(callbackOf(last));
    runLater(this.#disk, steps, {
      resolve: (value) => callback(null, ...results(value)),
      reject: (error) => {
        // As in Node, where no code of the program is below the callback.
        if (isSystemError(error)) error.stack = `${error.name}: ${error.message}`;
        callback(error, ...results(undefined));
      },
    });
  }
}

/** Throws for a call without its callback. Node reports a wrong number before that. No system call is made. */
function missing(steps: Steps<unknown>, name: string | undefined): void {
  try {
    steps.next();
  } catch (error) {
    if (error instanceof Error && /"(?:fd|uid|gid|len|mode)"/.test(error.message)) throw error;
  }
  callbackOf(undefined, name);
}

const withPromisified = (form: Func, asPromise: Func): Func => Object.defineProperty(form, promisify.custom, { value: asPromise });

/** The callback is the last function. Everything after it is ignored. */
function splitCallback(given: readonly unknown[]): { readonly args: readonly unknown[]; readonly callback: unknown } {
  const at = given.findLastIndex((arg) => typeof arg === 'function');
  return at === -1 ? { args: given, callback: undefined } : { args: given.slice(0, at), callback: given[at] };
}

const isSystemError = (error: unknown): error is Error => error instanceof Error && isSystemCode(codeOf(error));

/** Lets the stack of an error of the operating system begin where the program called. */
function startingAt(error: unknown, caller: Func): unknown {
  if (isSystemError(error)) Error.captureStackTrace(error, caller);
  return error;
}

/** The frames of Node's event loop. Everything above them in a stack is the simulator that continues a program. */
const EVENT_LOOP = /node:internal\/(?:timers|async_hooks|process\/task_queues):/;

/** Lets the stack name only the functions that wait for this one, as in Node. */
function awaitedAt(error: unknown, caller: Func): unknown {
  startingAt(error, caller);
  if (!isSystemError(error)) return error;
  const [, ...frames] = (error.stack ?? '').split(/\n(?= {4}at )/);
  const waiting = frames.slice(frames.findLastIndex((frame) => EVENT_LOOP.test(frame)) + 1);
  error.stack = [`${error.name}: ${error.message}`, ...waiting].join('\n');
  return error;
}
