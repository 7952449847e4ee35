/** Node's http2 reads and writes in native code, and so takes only a native handle. `JSStream` is one that calls back into JavaScript. */
import type net from 'node:net';
import { binding, errorNumber, inside, keyOf, override } from '../net/internals.js';
import { handleOf, SocketHandle } from '../net/socket-handle.js';
import { NEW_HANDLE } from '../net/sockets.js';
import { withTicksBetweenFrames } from './http2-turns.js';

interface JsStream {
  onread: unknown;
  readBuffer(bytes: Uint8Array): void;
  emitEOF(): void;
  finishWrite(request: object, status: number): void;
}

const FIELDS = ['reading', 'bytesRead', 'bytesWritten'] as const;

/** Puts a native handle in front of the simulated one. Node wraps other streams itself. */
export function makeNative<Socket extends object>(given: Socket): Socket {
  const socket = given as net.Socket;
  const handle = inside(socket)._handle;
  if (!(handle instanceof SocketHandle) || handle !== handleOf(socket)) return given;
  const native = new (binding<{ readonly JSStream: new () => JsStream }>('js_stream').JSStream)();
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(SocketHandle.prototype))) {
    if (typeof value === 'function' && name !== 'constructor') override(native, name, (value as () => unknown).bind(handle));
  }
  for (const name of FIELDS)
    Object.defineProperty(native, name, {
      get: () => handle[name],
      set(value) {
        Reflect.set(handle, name, value);
      },
    });
  Object.assign(native, {
    [keyOf('owner')]: socket,
    onread: handle.onread,
    isClosing: () => socket.destroyed,
    onreadstart: () => handle.readStart(),
    onreadstop: () => handle.readStop(),
    onwrite(request: object, parts: readonly Uint8Array[]): number {
      const finish = (code: string | undefined): void => native.finishWrite(request, code === undefined ? 0 : errorNumber(code));
      // Native code expects the result after this call.
      if (socket.destroyed) process.nextTick(finish, 'ECANCELED');
      else handle.write(Buffer.concat(parts), (error) => process.nextTick(finish, error?.code));
      return 0;
    },
  });
  handle.consumer = { data: (bytes) => withTicksBetweenFrames(() => native.readBuffer(bytes)), ended: () => native.emitEOF() };
  inside(socket)._handle = native;
  socket.once(NEW_HANDLE, () => makeNative(socket));
  return given;
}
