/** Node's own file streams over the functions of the simulated disk. */
import { AsyncResource } from 'node:async_hooks';
import * as fs from 'node:fs';
import { unguarded } from '../../sim/guard/gate.js';
import type { FileHandle } from './file-handle.js';
import { type Options, optionsOf } from './arguments.js';
import { stateError } from './errors.js';

type StreamFunctions = Pick<typeof fs, 'open' | 'read' | 'write' | 'writev' | 'close' | 'fsync'>;

/** Both constructors are functions, which packages also call without `new`, on objects of their own. */
type StreamConstructor = new (path: unknown, options?: unknown) => fs.ReadStream & fs.WriteStream;

export interface Streams {
  readonly ReadStream: StreamConstructor;
  readonly WriteStream: StreamConstructor;
}

/** @param handleOf returns the handle if the value is one of this disk. */
export function streamsOver(functions: StreamFunctions, handleOf: (value: unknown) => FileHandle | undefined): Streams {
  const over = (Base: StreamConstructor): StreamConstructor => {
    function Stream(this: unknown, path: unknown, given?: unknown): unknown {
      if (!(this instanceof Stream)) return new (Stream as unknown as StreamConstructor)(path, given);
      const options = optionsOf(given);
      const handle = handleOf(options.fd);
      if (handle === undefined) {
        // A recorded run does not see the tick that the constructor sets outside the guard, and would lose who has made the stream.
        const open = AsyncResource.bind((...args: Parameters<typeof fs.open>) => functions.open(...args));
        construct(Base, this, path, { ...options, fs: options.fs ?? Object.create(functions, { open: { value: open } }) });
        return undefined;
      }
      if (options.fs !== undefined) throw stateError('ERR_METHOD_NOT_IMPLEMENTED', 'The FileHandle with fs method is not implemented');
      const own = {
        ...functions,
        read: throughHandle(handle, 'read', 'bytesRead'),
        write: throughHandle(handle, 'write', 'bytesWritten'),
        writev: throughHandle(handle, 'writev', 'bytesWritten'),
        close: (_fd: number, done: (error?: Error | null) => void) => closeHandle(handle, done),
      };
      construct(Base, this, path, { ...options, fd: handle.fd, fs: own });
      handle.on('close', () => (this as fs.ReadStream).close());
      return undefined;
    }
    Object.setPrototypeOf(Stream.prototype, Base.prototype as object);
    Object.setPrototypeOf(Stream, Base);
    Object.defineProperty(Stream, 'name', { value: Base.name, configurable: true });
    return Stream as unknown as StreamConstructor;
  };
  return {
    ReadStream: over(fs.ReadStream as unknown as StreamConstructor),
    WriteStream: over(fs.WriteStream as unknown as StreamConstructor),
  };
}

/** The guard refuses Node's constructors to simulated programs. With functions of their own, these streams touch no real file. */
const construct = (Base: StreamConstructor, stream: unknown, path: unknown, options: Options): void =>
  unguarded(() => void Reflect.apply(Base, stream, [path, options]));

/** Programs may replace these methods of a handle. @param count the field of the result that has the number of bytes */
const throughHandle =
  (handle: FileHandle, method: 'read' | 'write' | 'writev', count: 'bytesRead' | 'bytesWritten') =>
  (_fd: number, ...args: unknown[]): void => {
    const done = args.pop() as (error: unknown, count: unknown, buffer: unknown) => void;
    (Reflect.apply(handle[method], handle, args) as Promise<object>).then(
      (result) => process.nextTick(done, null, Reflect.get(result, count), args[0]),
      (error: unknown) => process.nextTick(done, error, 0, args[0]),
    );
  };

function closeHandle(handle: FileHandle, done: (error?: Error | null) => void): void {
  handle.close().then(
    () => done(null),
    (error: Error) => done(error),
  );
}
