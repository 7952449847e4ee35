/**
 * `MessageChannel` for simulated processes and their threads. The platform delivers messages when the machine's event loop runs. This one
 * delivers each message as an event of the simulation.
 */
import type { Rule } from './gate.js';
import { builtin, REFUSAL, rules, running } from './gate.js';
import { Mailbox } from './mailbox.js';
import { packed } from './packing.js';
import type { Section } from './swap.js';
import { asyncContext } from './timers.js';
import type { Ambient } from '../../core/ambient.js';

/** Finishes a message for the thread that gets it. */
type Message = (receiver: Ambient) => { readonly data: unknown; readonly ports: readonly SimulatedPort[] };
type Item = Message | 'closed';

/** One end of a channel. It passes from port to port when that is transferred. */
interface End {
  readonly inbox: Mailbox<Item>;
  readonly outbox: Mailbox<Item>;
}

const cloneError = (message: string): DOMException => new DOMException(message, 'DataCloneError');

const isStream = (value: unknown): boolean =>
  /^\[object (?:Readable|Writable|Transform)Stream]$/.test(Object.prototype.toString.call(value));

/** The platform would connect the two ends of the stream by real ports, and its reader would wait for ever. */
function streamRefusal(): Error {
  const [ambient, api] = [running(), 'a transfer of a web stream'];
  const refusal = ambient?.provide?.(REFUSAL, { ambient, original: isStream, receiver: undefined, args: [api], newTarget: undefined });
  return refusal instanceof Error ? refusal : cloneError(`${api} cannot be simulated; send its chunks as messages`);
}

type Listener = (value: unknown) => void;
type EventHandler = (event: Event) => void;

/** A port with the methods of `MessagePort` on the Web and the additional ones of Node. */
export class SimulatedPort extends EventTarget {
  readonly #ambient: Ambient;
  /** As in Node, events have the async context in which the port was made. */
  readonly #context = asyncContext('MESSAGEPORT');
  readonly #listeners = new Map<string, Map<Listener, EventHandler>>();
  /** All listeners of messages. */
  readonly #handlers = new Set<unknown>();
  /** Undefined when it is closed or transferred. */
  #end: End | undefined;
  #onmessage: Listener | null = null;
  #release: (() => void) | undefined;

  constructor(ambient: Ambient, end: End) {
    super();
    this.#ambient = ambient;
    this.#end = end;
    ambient.onEnded?.(() => this.close());
  }

  /** A pair of connected ports. */
  static pair(first: Ambient, second: Ambient): readonly [SimulatedPort, SimulatedPort] {
    const [one, two] = [new Mailbox<Item>(), new Mailbox<Item>()];
    return [new SimulatedPort(first, { inbox: one, outbox: two }), new SimulatedPort(second, { inbox: two, outbox: one })];
  }

  /** Clones a message, and takes what it transfers from the sender. Throws a DataCloneError as the platform does. */
  static pack(message: unknown, transfer: Iterable<unknown> = []): Message {
    const list = [...transfer];
    const moved = list.filter((one) => one instanceof SimulatedPort);
    if (moved.some((port) => port.#end === undefined)) throw cloneError('MessagePort in transfer list is already detached');
    const isPort = (value: object): boolean => {
      if (!(value instanceof SimulatedPort) || moved.includes(value)) return value instanceof SimulatedPort;
      throw cloneError('Object that needs transfer was found in message but not listed in transferList');
    };
    const others = list.filter((one) => !(one instanceof SimulatedPort));
    if (others.some(isStream)) throw streamRefusal();
    const unpack = packed(message, others, isPort);
    const ends = moved.map((port) => port.#detach() as End); // checked above
    return (receiver) => {
      const ports = ends.map((end) => new SimulatedPort(receiver, end));
      return { data: unpack((port) => ports[moved.indexOf(port as SimulatedPort)] ?? port), ports };
    };
  }

  /** `receiveMessageOnPort`. */
  static receive(port: SimulatedPort): { readonly message: unknown } | undefined {
    const item = port.#end?.inbox.peek(port.#ambient);
    if (item === undefined || item === 'closed') return undefined;
    port.#end?.inbox.take();
    return { message: item(port.#ambient).data };
  }

  postMessage(message: unknown, transfer?: Iterable<unknown> | { readonly transfer?: Iterable<unknown> } | null): void {
    const list = transfer !== undefined && transfer !== null && Symbol.iterator in transfer ? transfer : transfer?.transfer;
    // Cloned first, so that the sender gets the error for a value that cannot be cloned, even on a closed port.
    const item = SimulatedPort.pack(message, list);
    this.#end?.outbox.post(item);
  }

  start(): void {
    this.#end?.inbox.open(this.#ambient, (item) => {
      if (item === 'closed') return void this.#detach();
      const { data, ports } = item(this.#ambient);
      this.#ambient.calls?.receives?.(data);
      const event = new MessageEvent('message', { data });
      // The platform accepts only its own ports.
      this.#emit(Object.defineProperties(event, { data: { value: data }, ports: { value: ports } }));
    });
  }

  #emit(event: Event): void {
    if (this.#context === undefined) this.dispatchEvent(event);
    else this.#context.runInAsyncScope(() => this.dispatchEvent(event), undefined);
  }

  close(closed?: () => void): void {
    if (typeof closed === 'function') this.once('close', closed);
    this.#detach()?.outbox.post('closed');
  }

  #detach(): End | undefined {
    const end = this.#end;
    if (end === undefined) return undefined;
    this.#end = undefined;
    end.inbox.shut();
    this.unref();
    this.#ambient.after(0, () => this.#emit(new Event('close')), 'close');
    return end;
  }

  /** As in Node, a listener starts the port and keeps its thread running. */
  override addEventListener(...args: Parameters<EventTarget['addEventListener']>): void {
    super.addEventListener(...args);
    if (args[0] !== 'message' || this.#handlers.add(args[1]).size > 1) return;
    this.ref();
    this.start();
  }

  override removeEventListener(...args: Parameters<EventTarget['removeEventListener']>): void {
    super.removeEventListener(...args);
    if (args[0] !== 'message' || !this.#handlers.delete(args[1]) || this.#handlers.size > 0) return;
    this.unref();
    this.#end?.inbox.shut();
  }

  get onmessage(): Listener | null {
    return this.#onmessage;
  }

  set onmessage(listener: Listener | null) {
    if (this.#onmessage !== null) this.removeEventListener('message', this.#onmessage);
    this.#onmessage = typeof listener === 'function' ? listener : null;
    if (this.#onmessage !== null) this.addEventListener('message', this.#onmessage);
  }

  /** Listens as in Node: the listener gets the message itself. */
  on(type: string, listener: Listener): this {
    return this.#listen(type, listener, false);
  }

  once(type: string, listener: Listener): this {
    return this.#listen(type, listener, true);
  }

  off(type: string, listener: Listener): this {
    const wrapped = this.#listeners.get(type)?.get(listener);
    if (wrapped !== undefined) this.removeEventListener(type, wrapped);
    this.#listeners.get(type)?.delete(listener);
    return this;
  }

  addListener(type: string, listener: Listener): this {
    return this.on(type, listener);
  }

  removeListener(type: string, listener: Listener): this {
    return this.off(type, listener);
  }

  removeAllListeners(only?: string): this {
    for (const [type, listeners] of this.#listeners) {
      if ((only ?? type) === type) for (const listener of listeners.keys()) this.off(type, listener);
    }
    return this;
  }

  listenerCount(type: string): number {
    return this.#listeners.get(type)?.size ?? 0;
  }

  #listen(type: string, listener: Listener, once: boolean): this {
    const byListener = this.#listeners.get(type) ?? new Map<Listener, EventHandler>();
    this.#listeners.set(type, byListener);
    if (byListener.has(listener)) return this;
    const wrapped = (event: Event): void => {
      if (once) this.off(type, listener);
      listener.call(this, event instanceof MessageEvent ? (event.data as unknown) : event);
    };
    byListener.set(listener, wrapped);
    this.addEventListener(type, wrapped);
    return this;
  }

  ref(): void {
    if (this.#end !== undefined) this.#release ??= this.#ambient.hold?.('MessagePort');
  }

  unref(): void {
    this.#release?.();
    this.#release = undefined;
  }

  hasRef(): boolean {
    return this.#release !== undefined;
  }
}

class SimulatedChannel {
  readonly port1: SimulatedPort;
  readonly port2: SimulatedPort;
  constructor(ambient: Ambient) {
    [this.port1, this.port2] = SimulatedPort.pair(ambient, ambient);
  }
}

const messageChannel: Rule = {
  kind: 'served',
  api: 'MessageChannel',
  remedy: 'use platform.clock.after(0, ...)',
  // The platform itself rejects a call without `new`.
  passes: (_args, constructs) => !constructs,
  serve: ({ ambient }) => new SimulatedChannel(ambient),
};

export const channelSections: readonly Section[] = [
  rules('globalThis', () => globalThis, { MessageChannel: messageChannel }),
  rules('worker_threads', () => builtin('worker_threads'), { MessageChannel: messageChannel }),
];
