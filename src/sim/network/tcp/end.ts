/**
 * One end of a connection. Its machine sends and receives for it even while the process is paused, and after the process has ended. So segments
 * arrive in events of the world, and the program gets them in events of its own.
 */
import { callsIo } from '../../../core/io-calls.js';
import { SECOND } from '../../../core/time.js';
import type { Micros } from '../../../core/ports.js';
import type { KeepAlive, TcpAddress, TcpConnection, TcpFailure, TcpHandler, TlsHello, WriteFailure } from '../../../core/tcp.js';
import type { Incarnation, Scheduled } from '../../kernel/host.js';
import { Inbox, READ_BYTES_MAX, type Received } from './inbox.js';
import { KeepAliveTimer, type Probed } from './keep-alive.js';
import { ESTABLISHED, Outbox, type OutboxOwner, WAIT_MICROS_MAX } from './outbox.js';
import { machineTimer, type Segment, type Wire } from './wire.js';

/** What one end may have sent before the program at the other end reads it. */
const WINDOW_BYTES = 262_144;
/** Linux grows the send buffer with the speed of a connection, up to 4 MiB (tcp_wmem). The seed picks a size. */
const SEND_BUFFER_BYTES = [87_040, 1_048_576, 4_194_304] as const;
const LOOPBACK_SEND_BUFFER_BYTES = 2_626_560;
/** Of 16 writes that closely follow another, so many arrive with it. The seed picks a rate for each end. */
const JOINED_OF_16 = [2, 8, 15, 15] as const;
/** One of so many writes arrives in two parts. Those that need several Ethernet frames do so more often. */
const SPLIT_ONE_IN = 16;
const LONG_SPLIT_ONE_IN = 4;
const FRAME_BYTES = 1_448;
const NO_BYTES = new Uint8Array();

/** What an end needs of the TCP of its run. */
export interface Stacks extends Wire {
  isListenedAt(address: TcpAddress): boolean;
  /** The handshake of a client is complete. Gives it a peer if something still listens. */
  accept(client: End): void;
  /** Nothing of the end is left on its machine. */
  forget(end: End): void;
  /** Emits the event of sent data. */
  traceSent(from: End, bytes: Uint8Array): void;
  /** A client gets a response after this wait. */
  responded(end: End, waitedMicros: Micros): void;
}

interface Write {
  /** The number of all bytes up to its end. */
  readonly until: number;
  readonly done: (failure?: WriteFailure) => void;
}

const ALWAYS = (): boolean => true;

export class End implements TcpConnection, OutboxOwner, Probed {
  readonly owner: Incarnation;
  readonly local: TcpAddress;
  readonly remote: TcpAddress;
  readonly isServer: boolean;
  /** Undefined until the program has accepted the connection. */
  handler: TcpHandler | undefined;
  /** Undefined until the handshake is complete. */
  peer: End | undefined;
  isPeerSecure = false;
  /** Of a client that has got nothing since it connected or wrote: since when, and the line of the user's code that did. */
  wait: { readonly since: Micros; readonly line: string | undefined; readonly isOneWay?: boolean } | undefined;
  readonly #tcp: Stacks;
  readonly #outbox: Outbox;
  readonly #inbox = new Inbox();
  readonly #keepAlive: KeepAliveTimer;
  readonly #bufferBytes: number;
  readonly #joinedOf16: number;
  /** Written, and not sent because the window is closed. */
  readonly #unsent: Uint8Array[] = [];
  /** Writes that wait for room in the send buffer. */
  readonly #writes: Write[] = [];
  #writtenBytes = 0;
  #sentBytes = 0;
  /** Bytes that the peer has not read. */
  #unreadThere = 0;
  /** Bytes read here that the peer does not know of. */
  #readHere = 0;
  #windowProbe: Scheduled | undefined;
  #isConnected: boolean;
  #isReading = false;
  #isDelivering = false;
  /** Whether the program has read something since it last wrote. */
  #hasRead = false;
  #sending: 'open' | 'ending' | 'ended' = 'open';
  #hasPeerEnded = false;
  /** The program has given it up. */
  #isClosed = false;
  /** The machine no longer knows the connection. */
  #isGone = false;
  /** What the next write fails with. */
  #failure: WriteFailure | undefined;

  constructor(tcp: Stacks, owner: Incarnation, local: TcpAddress, remote: TcpAddress, handler?: TcpHandler) {
    this.#tcp = tcp;
    this.owner = owner;
    this.local = local;
    this.remote = remote;
    this.handler = handler;
    this.isServer = handler === undefined;
    this.#isConnected = this.isServer;
    this.#outbox = new Outbox(tcp, local.node, remote.node, this);
    this.#keepAlive = new KeepAliveTimer(tcp, local.node, this);
    const random = tcp.randomOf(local.node);
    this.#bufferBytes = this.isLoopback ? LOOPBACK_SEND_BUFFER_BYTES : random.pick(SEND_BUFFER_BYTES);
    this.#joinedOf16 = random.pick(JOINED_OF_16);
    this.#waits();
  }

  get isLoopback(): boolean {
    return this.local.node === this.remote.node;
  }

  get isOpen(): boolean {
    return !this.#isClosed && !this.#isGone;
  }

  /** Why nothing has arrived. */
  get silence(): string {
    if (!this.#tcp.hasPower(this.remote.node)) return 'its machine has no power';
    if (!this.#isConnected || this.#outbox.isRetransmitting) return 'the network loses what is sent to it';
    if (this.peer === undefined || this.peer.#isGone) return 'it no longer knows the connection';
    return this.peer.#outbox.isRetransmitting ? 'the network loses what it sends' : 'it has sent nothing';
  }

  /** Whether it is open although its peer is gone, and nothing will ever say so. */
  get isHalfOpen(): boolean {
    return (
      this.isOpen &&
      this.#isConnected &&
      (!this.#tcp.hasPower(this.remote.node) || this.peer === undefined || this.peer.#isGone || !this.peer.owner.alive)
    );
  }

  get waitingBytes(): number {
    return this.#isGone ? 0 : Math.max(0, this.#writtenBytes - this.#sentBytes - this.#bufferBytes);
  }

  // Called by the program.

  announce(bytes: Uint8Array): void {
    this.#tcp.host.calls?.delays(nameOf(this), this.isServer, bytes);
  }

  send(bytes: Uint8Array, done: Write['done']): void {
    callsIo(this.owner.node, 'send', this.remote.node);
    this.#tcp.host.calls?.writes(nameOf(this), this.isServer, bytes);
    this.#waits();
    this.#tcp.host.steps?.message(this.owner, 'send', this.remote.node, bytes);
    if (!this.owner.alive) return;
    if (this.#failure !== undefined) return done(this.#takeFailure());
    if (this.#isGone || this.#isBrokenByFault()) return done();
    if (bytes.length > 0) this.#unsent.push(bytes);
    this.#writtenBytes += bytes.length;
    this.#sendUnsent();
    if (this.waitingBytes === 0) done();
    else this.#writes.push({ until: this.#writtenBytes, done });
  }

  greet(hello: TlsHello): void {
    this.#outbox.send({ kind: 'hello', hello }, ALWAYS);
  }

  end(): void {
    if (this.#sending !== 'open') return;
    this.#recordClosing();
    this.#sending = 'ending';
    this.#sendUnsent();
  }

  close(): void {
    if (this.#isClosed) return;
    if (this.#inbox.hasData) return this.reset();
    // What the send buffer has not taken is never sent.
    for (let excess = this.waitingBytes; excess > 0; ) {
      const last = this.#unsent.pop() as Uint8Array; // the excess is part of it
      if (last.length > excess) this.#unsent.push(last.subarray(0, last.length - excess));
      excess -= last.length;
    }
    this.#leave();
    if (this.#isConnected) this.end();
    else this.vanish();
    this.#forgetIfDone();
  }

  reset(): void {
    if (this.#isClosed) return;
    this.#leave();
    this.#abort();
  }

  pause(): void {
    this.#isReading = false;
  }

  resume(): void {
    this.#isReading = true;
    this.#deliverLater();
  }

  get peerHandler(): TcpHandler | undefined {
    return this.peer?.handler;
  }

  keepWritesApart(): void {
    this.#inbox.merges = false;
  }

  keepAlive(settings: KeepAlive | undefined): void {
    // Nothing interrupts a loopback interface.
    if (this.isOpen && !this.isLoopback) this.#keepAlive.set(settings);
  }

  limitRetransmission(micros: Micros | undefined): void {
    this.#outbox.limitRetransmission(micros);
  }

  // Called by its machine.

  /** The listener has responded. */
  established(): void {
    this.#isConnected = true;
    if (this.#writtenBytes === 0) this.wait = undefined;
    if (this.peer === undefined) this.#outbox.send({ kind: 'open' });
    this.#keepAlive.heard();
    // On loopback the server is the first to learn of the connection.
    this.#asProgram(() => this.handler?.connected?.(), 'connection', this.isLoopback ? 1 : 0);
    this.#sendUnsent();
    this.#completeWritesLater();
  }

  accepted(handler: TcpHandler): void {
    this.handler = handler;
    this.#deliverLater();
  }

  /** The machine forgets the connection without a word to the peer. */
  vanish(): void {
    this.#outbox.stop();
    this.#stop();
    this.#tcp.forget(this);
  }

  fail(why: TcpFailure): void {
    if (this.#isGone) return;
    this.vanish();
    this.#report(why);
  }

  timedOut(): void {
    if (this.#isGone) this.vanish();
    else this.fail('timeout');
  }

  reaches(segments: readonly Segment[]): boolean {
    const { peer } = this;
    const isKnown = peer === undefined ? segments[0]?.kind !== 'open' || this.#tcp.isListenedAt(this.remote) : !peer.#isGone;
    // Nothing responds to a reset.
    if (isKnown || this.#isGone) return true;
    this.#respond(() => this.fail('reset'));
    return false;
  }

  handOver(segments: readonly Segment[]): void {
    this.#keepAlive.heard();
    for (const segment of segments) {
      if (segment.kind === 'open') this.#tcp.accept(this);
      else if (this.peer !== undefined) this.peer.#receive(segment, segments);
    }
    this.#forgetIfDone();
  }

  isSending(): boolean {
    return !this.#outbox.isEmpty || this.#unsent.length > 0;
  }

  probe(): void {
    const arrived = (): void => {
      if (!this.#tcp.hasPower(this.remote.node)) return;
      const isKnown = this.peer !== undefined && !this.peer.#isGone;
      this.#respond(() => (isKnown ? this.#keepAlive.heard() : this.fail('reset')));
    };
    this.#tcp.link.carry({ from: this.local.node, to: this.remote.node, bytes: 0, arrived, dropped: () => undefined });
  }

  giveUp(): void {
    this.#abort();
    this.#report('timeout');
  }

  /** A packet from the machine of the peer that is not sent again. */
  #respond(arrived: () => void): void {
    this.#tcp.link.carry({ from: this.remote.node, to: this.local.node, bytes: 0, arrived, dropped: () => undefined });
  }

  #receive(segment: Exclude<Segment, { kind: 'open' }>, packet: object): void {
    const { host } = this.#tcp;
    if (segment.kind === 'data' && this.isOpen) {
      if (segment.cause !== undefined) host.cause = segment.cause;
      host.steps?.message(this.owner, 'receive', this.remote.node, segment.begins);
    }
    if (this.#isGone) return;
    this.#keepAlive.heard();
    switch (segment.kind) {
      case 'data':
      case 'hello':
        return this.#isClosed ? this.#abort() : this.#keep(segment, packet);
      case 'end':
        this.#hasPeerEnded = true;
        return this.#keep(segment, packet);
      case 'reset':
        return this.fail('reset');
      case 'read':
        this.#unreadThere -= segment.bytes;
        this.#sendUnsent();
        return this.#completeWritesLater();
    }
  }

  #keep(item: Received, packet?: object): void {
    if (this.#isClosed) return;
    const { host } = this.#tcp;
    this.#inbox.add({ item, packet, cause: host.cause, at: host.now() });
    this.#deliverLater();
  }

  #waits(): void {
    const { host } = this.#tcp;
    if (this.isServer) return;
    const since = this.wait?.since ?? host.now();
    // The parts of one request are written together. A program that writes again much later has not waited for a response.
    const isOneWay = !this.#hasRead && this.#writtenBytes > 0 && host.now() - since >= SECOND;
    this.wait = { since, line: this.wait?.line ?? host.calls?.sourceOfStep('send', -1), isOneWay };
  }

  #asProgram(callback: () => void, what = 'connection', afterMicros = 0): void {
    this.#tcp.host.after(afterMicros, this.owner, what, () => {
      if (!this.#isClosed) callback();
    });
  }

  /** As on Linux, the program first reads what has arrived. One that does not read learns of the failure when it writes. */
  #report(why: TcpFailure): void {
    if (this.#isClosed) return;
    const { node, port } = this.remote;
    this.#tcp.host.emit(this.owner, { type: 'connection', to: node, port, outcome: why });
    if (!this.#isConnected) return this.#asProgram(() => this.handler?.failed(why));
    this.#failure = this.#hasPeerEnded && why === 'reset' ? 'closed' : why;
    if (!this.#hasPeerEnded) this.#keep({ kind: 'failure', why });
    if (this.#writes.length === 0 || (this.#isReading && this.#inbox.next === 'failure')) return;
    this.#asProgram(() => {
      for (const { done } of this.#writes.splice(0)) done(this.#takeFailure());
    });
  }

  #takeFailure(): WriteFailure {
    const failure = this.#failure ?? 'closed';
    this.#failure = 'closed';
    return failure;
  }

  #recordClosing(): void {
    const { calls } = this.#tcp.host;
    if (calls === undefined || !this.isOpen || !this.owner.alive || this.#hasPeerEnded || this.#sending !== 'open') return;
    if (this.#isConnected) calls.closes?.(nameOf(this), this.isServer, this.remote.node, this.handler?.error?.());
  }

  /** The program has no further part in it. */
  #leave(): void {
    this.#recordClosing();
    this.#isClosed = true;
    this.#inbox.clear();
    this.#writes.length = 0;
    this.#keepAlive.set(undefined);
  }

  #stop(): void {
    this.#isGone = true;
    this.#unsent.length = 0;
    this.#keepAlive.set(undefined);
    this.#windowProbe?.cancel();
  }

  /** Linux sends a reset only once. Here a lost one is sent again, so that no fault leaves the peer waiting forever. */
  #abort(): void {
    if (this.#isGone) return;
    if (!this.#isConnected) return this.vanish();
    this.#outbox.forgetLost();
    this.#outbox.send({ kind: 'reset' });
    this.#stop();
  }

  #forgetIfDone(): void {
    if ((this.#isClosed || this.#isGone) && !this.isSending()) this.#tcp.forget(this);
  }

  #sendUnsent(): void {
    if (!this.#isConnected || this.#isGone) return;
    const unsent = this.#unsent;
    for (let first = unsent[0]; first !== undefined && this.#unreadThere < WINDOW_BYTES; first = unsent[0]) {
      if (first.length > READ_BYTES_MAX) unsent[0] = first.subarray(READ_BYTES_MAX);
      else unsent.shift();
      this.#sendData(first.subarray(0, READ_BYTES_MAX));
      this.#windowProbe?.cancel();
      this.#windowProbe = undefined;
    }
    if (unsent.length > 0) {
      if (this.#windowProbe === undefined && !this.isLoopback) this.#probeWindow(ESTABLISHED.firstMicros);
    } else if (this.#sending === 'ending') {
      this.#sending = 'ended';
      this.#outbox.send({ kind: 'end' }, ALWAYS);
    }
  }

  /** Finds out that a peer is gone while it has no room. */
  #probeWindow(afterMicros: Micros): void {
    this.#windowProbe = machineTimer(this.#tcp, this.local.node, afterMicros, () => {
      if (this.#outbox.isEmpty) this.#outbox.send({ kind: 'read', bytes: 0 });
      this.#probeWindow(Math.min(afterMicros * 2, WAIT_MICROS_MAX));
    });
  }

  #sendData(bytes: Uint8Array): void {
    const { length } = bytes;
    const random = this.#tcp.randomOf(this.local.node);
    const isSplit = !this.isLoopback && length > 1 && random.chance(1, length > FRAME_BYTES ? LONG_SPLIT_ONE_IN : SPLIT_ONE_IN);
    const cut = isSplit ? random.between(1, length - 1) : length;
    // A process cannot read between two of its own writes.
    const joins = (before: number): boolean =>
      before + cut <= READ_BYTES_MAX && (before === 0 || this.peer?.owner === this.owner || random.chance(this.#joinedOf16, 16));
    this.#sentBytes += length;
    this.#unreadThere += length;
    this.#sendPart(bytes.subarray(0, cut), bytes, joins);
    if (isSplit) this.#sendPart(bytes.subarray(cut), NO_BYTES);
  }

  #sendPart(bytes: Uint8Array, begins: Uint8Array, joins?: (before: number) => boolean): void {
    const { host } = this.#tcp;
    const { cause } = host;
    this.#tcp.traceSent(this, bytes);
    this.#outbox.send({ kind: 'data', bytes, begins, cause: host.cause }, joins);
    // What the process does next does not follow from this segment.
    if (cause !== undefined) host.cause = cause;
  }

  #completeWritesLater(): void {
    const fits = (): boolean => !this.#isGone && (this.#writes[0]?.until ?? Infinity) - this.#sentBytes <= this.#bufferBytes;
    if (!fits()) return;
    this.#asProgram(() => {
      while (fits()) this.#writes.shift()?.done();
    });
  }

  /** Asks the faults about a write. The machine accepts it either way, and the program learns of a reset afterwards. */
  #isBrokenByFault(): boolean {
    const { host } = this.#tcp;
    const operation = this.isServer && this.#hasRead ? 'respond' : 'send';
    this.#hasRead = false;
    if (!this.#isConnected || this.isLoopback || !host.judge.active('connection')) return false;
    if (host.judge.ask({ seam: 'connection', operation, from: this.local.node, to: this.remote.node }) === undefined) return false;
    this.#abort();
    this.#asProgram(() => this.#report('reset'));
    return true;
  }

  #canDeliver(): boolean {
    const { next } = this.#inbox;
    return next !== undefined && this.handler !== undefined && (this.#isReading || next === 'hello');
  }

  /** Each read is an event of its own. */
  #deliverLater(): void {
    if (this.#isDelivering || !this.#canDeliver()) return;
    this.#isDelivering = true;
    this.#asProgram(() => this.#deliver(), this.#inbox.next === 'data' ? 'data' : 'connection');
  }

  #deliver(): void {
    const { host } = this.#tcp;
    this.#isDelivering = false;
    const received = this.#canDeliver() ? this.#inbox.take(host.now()) : undefined;
    if (received === undefined) return;
    const { item, cause } = received;
    if (cause !== undefined) host.cause = cause;
    if (this.wait !== undefined && item.kind === 'data') this.#tcp.responded(this, host.now() - this.wait.since);
    this.wait = undefined;
    // First, because the program may throw.
    this.#deliverLater();
    switch (item.kind) {
      case 'end':
        return this.handler?.ended();
      case 'hello':
        return this.handler?.hello?.(item.hello);
      case 'failure':
        this.#failure = 'closed';
        return this.handler?.failed(item.why);
      case 'data':
        this.#hasRead = true;
        this.#readHere += item.bytes.length;
        if (this.#readHere >= WINDOW_BYTES / 2 && !this.#isGone) {
          this.#outbox.send({ kind: 'read', bytes: this.#readHere });
          this.#readHere = 0;
        }
        return this.handler?.data(item.bytes);
    }
  }
}

/** The same for both ends. */
function nameOf({ isServer, local, remote }: End): string {
  const client = isServer ? remote : local;
  return `${client.node}:${client.port}`;
}
