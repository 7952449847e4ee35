/** `BroadcastChannel`. As in Node, a message reaches the other channels of that name in all threads of one process. */
import { AsyncResource } from 'node:async_hooks';
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import { SimulatedPort } from '../../sim/guard/channel.js';
import { Mailbox } from '../../sim/guard/mailbox.js';
import { typeError } from '../fs/errors.js';
import { Hold } from './family.js';

type Message = ReturnType<typeof SimulatedPort.pack>;
type Handler = ((event: Event) => void) | null;

/** The open channels of each process, oldest first. */
const channels = new Attached<RunningProcess, Set<SimulatedBroadcastChannel>>();

export class SimulatedBroadcastChannel extends EventTarget {
  readonly #name: string;
  readonly #thread: RunningProcess;
  readonly #open: Set<SimulatedBroadcastChannel>;
  readonly #inbox = new Mailbox<Message>();
  readonly #hold: Hold;
  #onmessage: Handler = null;
  /** A clone always succeeds on arrival, so this is never called. */
  onmessageerror: Handler = null;

  constructor(thread: RunningProcess, args: readonly unknown[]) {
    super();
    if (args.length === 0) throw typeError('ERR_MISSING_ARGS', 'The "name" argument must be specified');
    const process = thread.find(thread.pid) ?? thread;
    this.#name = String(args[0]);
    this.#thread = thread;
    this.#open = (channels.get(process) ?? new Set<SimulatedBroadcastChannel>()).add(this);
    channels.set(process, this.#open);
    this.#hold = new Hold(thread, 'MessagePort');
    const context = new AsyncResource('SimulatedPipe');
    this.#inbox.open(thread.ambient, (message) => {
      const { data } = message(thread.ambient);
      thread.calls?.receives?.(data);
      const event = Object.defineProperty(new MessageEvent('message'), 'data', { value: data });
      context.runInAsyncScope(() => this.dispatchEvent(event));
    });
    thread.onEnded(() => this.#open.delete(this));
  }

  /** `receiveMessageOnPort`. */
  static receive(channel: SimulatedBroadcastChannel): { readonly message: unknown } | undefined {
    const { ambient } = channel.#thread;
    const message = channel.#inbox.peek(ambient);
    if (message === undefined) return undefined;
    channel.#inbox.take();
    return { message: message(ambient).data };
  }

  get name(): string {
    return this.#name;
  }

  get onmessage(): Handler {
    return this.#onmessage;
  }

  set onmessage(handler: Handler) {
    if (this.#onmessage !== null) this.removeEventListener('message', this.#onmessage);
    this.#onmessage = typeof handler === 'function' ? handler : null;
    if (this.#onmessage !== null) this.addEventListener('message', this.#onmessage);
  }

  postMessage(...args: readonly unknown[]): void {
    if (args.length === 0) throw typeError('ERR_MISSING_ARGS', 'The "message" argument must be specified');
    if (!this.#open.has(this)) throw new DOMException('BroadcastChannel is closed.', 'InvalidStateError');
    const others = [...this.#open].filter((other) => other !== this && other.#name === this.#name);
    // A value that cannot be cloned is an error even if nobody listens.
    if (others.length === 0) SimulatedPort.pack(args[0]);
    for (const other of others) other.#inbox.post(SimulatedPort.pack(args[0]));
  }

  close(): void {
    this.#open.delete(this);
    this.#inbox.shut();
    this.#hold.end();
  }

  ref(): this {
    this.#hold.ref();
    return this;
  }

  unref(): this {
    this.#hold.unref();
    return this;
  }
}
