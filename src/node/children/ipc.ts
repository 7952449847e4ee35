/** The channel between a process and one that it has forked: `send`, `disconnect` and their events, at both ends. */
import type { EventEmitter } from 'node:events';
import { deserialize, serialize } from 'node:v8';
import type { RunningProcess } from '../../core/environment.js';
import { stateError, typeError, wrongType } from '../fs/errors.js';
import { refusalOf } from '../refusals.js';
import { Hold, type Line } from './family.js';

const SENDABLE: ReadonlySet<string> = new Set(['string', 'object', 'number', 'boolean']);

export class ChannelEnd {
  peer: ChannelEnd | undefined;
  readonly #target: EventEmitter & { connected?: boolean };
  readonly #running: RunningProcess;
  readonly #toPeer: Line;
  readonly #hold: Hold;
  readonly #isAdvanced: boolean;
  /** Messages wait for the first listener. */
  readonly #unheard: unknown[] = [];
  #isClosed = false;

  /** @param target a ChildProcess, or the `process` of a child. It gets the functions of the channel. */
  constructor(target: EventEmitter, running: RunningProcess, toPeer: Line, serialization: unknown) {
    this.#target = target;
    this.#running = running;
    this.#toPeer = toPeer;
    this.#isAdvanced = serialization === 'advanced';
    const hold = new Hold(running, 'PipeWrap');
    this.#hold = hold;
    Object.assign(target, {
      connected: true,
      channel: { ref: () => hold.ref(), unref: () => hold.unref() },
      send: (message: unknown, ...rest: unknown[]) => this.#send(message, rest),
      disconnect: () => this.#disconnect(),
    });
    target.on('newListener', (name) => {
      if (name === 'message' && this.#unheard.length > 0) process.nextTick(() => this.#emitUnheard());
    });
  }

  /** For the end of the child, which keeps its process running only while that listens. */
  holdWhileHeard(): void {
    const count = (): number => this.#target.listenerCount('message') + this.#target.listenerCount('disconnect');
    this.#hold.unref();
    this.#target.on('newListener', (name) => {
      if ((name === 'message' || name === 'disconnect') && count() === 0) this.#hold.ref();
    });
    this.#target.on('removeListener', () => {
      if (count() === 0) this.#hold.unref();
    });
  }

  /** The other end is gone, or this one has disconnected. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    Object.assign(this.#target, { connected: false, channel: null });
    this.#hold.end();
    process.nextTick(() => this.#target.emit('disconnect'));
  }

  #send(message: unknown, rest: readonly unknown[]): boolean {
    const callback = rest.find((one) => typeof one === 'function') as ((error: Error | null) => void) | undefined;
    if (message === undefined) throw typeError('ERR_MISSING_ARGS', 'The "message" argument must be specified');
    if (!SENDABLE.has(typeof message)) throw wrongType('message', 'one of type string, object, number, or boolean', message);
    if (typeof rest[0] === 'object' && rest[0] !== null) throw refusalOf(this.#running, 'send of a socket or server to another process');
    if (this.#target.connected !== true) {
      const error = stateError('ERR_IPC_CHANNEL_CLOSED', 'Channel closed');
      process.nextTick(() => (callback === undefined ? this.#target.emit('error', error) : callback(error)));
      return false;
    }
    const copy: unknown = this.#isAdvanced ? deserialize(serialize(message)) : JSON.parse(JSON.stringify(message));
    const { peer } = this;
    if (peer !== undefined && this.#running.isAlive()) this.#toPeer.post(() => peer.#receive(copy));
    if (callback !== undefined) process.nextTick(callback, null);
    return true;
  }

  #receive(message: unknown): void {
    if (this.#isClosed) return;
    this.#running.calls?.receives?.(message);
    this.#unheard.push(message);
    this.#emitUnheard();
  }

  #emitUnheard(): void {
    while (this.#unheard.length > 0 && this.#target.listenerCount('message') > 0)
      this.#target.emit('message', this.#unheard.shift(), undefined);
  }

  #disconnect(): void {
    if (this.#target.connected !== true) {
      this.#target.emit('error', stateError('ERR_IPC_DISCONNECTED', 'IPC channel is already disconnected'));
      return;
    }
    this.close();
    this.#toPeer.post(() => this.peer?.close());
  }
}
