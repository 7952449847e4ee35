/** Tells the audit of the workload when a client's socket waits for its server. The protocol is unknown, so any bytes count as the reply. */
import type net from 'node:net';
import type { NodeId } from '../../core/ports.js';
import type { RequestOutcome, SettleRequest, WorkLog } from '../../core/workload-audit.js';

const UPGRADED = Buffer.from('HTTP/1.1 101');

export const isRead = (socket: net.Socket): boolean => socket.listenerCount('data') + socket.listenerCount('readable') > 0;

export class AwaitedReplies {
  readonly #work: WorkLog;
  readonly #socket: net.Socket;
  readonly #to: NodeId;
  #settle: SettleRequest | undefined;
  /** `upgraded`: the messages of a WebSocket expect no reply. */
  #state: 'connecting' | 'connected' | 'replied' | 'upgraded' = 'connecting';

  constructor(work: WorkLog, socket: net.Socket, to: NodeId) {
    this.#work = work;
    this.#socket = socket;
    this.#to = to;
  }

  /** The socket connects or writes. */
  expect(): void {
    if (this.#state === 'upgraded') return;
    this.#settle ??= this.#work.requests({ to: this.#to, level: 'connection', isAwaited: () => this.#isAwaited() });
  }

  connected(): void {
    this.#state = 'connected';
    this.#end('connected');
    // In some protocols the server speaks first.
    this.expect();
  }

  received(bytes: Uint8Array): void {
    if (this.#state === 'connected') this.#state = UPGRADED.equals(bytes.subarray(0, UPGRADED.length)) ? 'upgraded' : 'replied';
    this.#end('served');
  }

  closed(): void {
    this.#end(this.#needsServer() ? 'failed' : 'served');
  }

  #end(outcome: RequestOutcome): void {
    this.#settle?.(outcome);
    this.#settle = undefined;
  }

  /** A program that only writes, as to a log collector, needs nothing but the connection. */
  #needsServer(): boolean {
    return this.#state === 'connecting' || isRead(this.#socket);
  }

  #isAwaited(): boolean {
    const hasSaidGoodbye = this.#state === 'replied' && this.#socket.writableEnded;
    return this.#needsServer() && !hasSaidGoodbye && !this.#socket.destroyed;
  }
}
