/**
 * Sits between the programs of a service and their outgoing connections. It notes what they send, holds a chosen message back, or holds or
 * loses its reply. A held message delays only its own connection, as a slow network would.
 */
import type { RunningProcess } from '../core/environment.js';
import type { TcpConnection, TcpHandler } from '../core/tcp.js';
import type { Habits, Message, MessageName } from './plan.js';
import { type Begun, type Call, callsIn, READERS, SQL_ENDS_TRANSACTION } from './protocols.js';

/** A held message looks for its release by a timer of its own, so that the trace keeps its line and its request. */
export const LOOK_MS = 2;

interface Aim {
  readonly at: MessageName;
  readonly action: 'hold' | 'hold-reply' | 'lose';
}

export class Tap {
  /** The hosts of the app, the first instance first. */
  readonly apps: string[] = [];
  readonly protocols = new Map<string, 'sql' | 'redis'>();
  /** The latest main process of each instance. */
  readonly processes = new Map<string, RunningProcess>();
  /** The other programs of the service that nobody has connected to. A fake that is called is no worker. */
  readonly workers = new Set<string>();
  /** The latest of each host. */
  readonly incarnations = new Map<string, number>();
  /** Those on which the app has listened, in that order. */
  readonly ports = new Set<number>();
  /** When a program has last sent something that is no background work. */
  activeAtMs = 0;
  /** The message that is being handed to the network at this moment. */
  sending: Message | undefined;
  /** Whether the aim since `begin` was met. */
  isHit = false;
  /** Whether a message since `begin` waits behind a held one. */
  isQueued = false;
  /** Requests of the trial that wait for their response. */
  openRequests = 0;
  /** Called with the messages of workers and other hosts. Their signatures begin with the name of the host. */
  onOtherHost: ((message: Message) => void) | undefined;
  /** Whether a connection that was used since `begin` waits for its server. */
  readonly #waiting = new Set<TcpConnection>();
  readonly #background: ReadonlySet<string>;
  readonly #shared: ReadonlySet<string>;
  readonly nowMs: () => number;
  readonly #written: { readonly peer: string; readonly chunks: Uint8Array[] }[] = [];
  #messages: Message[] = [];
  #begunMs = 0;
  #aim: Aim | undefined;
  #isReleased = false;

  constructor({ background, shared }: Pick<Habits, 'background' | 'shared'>, nowMs: () => number) {
    this.#background = new Set(background);
    this.#shared = new Set(shared);
    this.nowMs = nowMs;
  }

  get port(): number | undefined {
    return [...this.ports][0];
  }

  get isWaitingForServer(): boolean {
    return this.#waiting.size > 0;
  }

  /** A request is sent now. Returns the list to which the messages of the app are added until the next call. */
  begin(aim?: Aim): readonly Message[] {
    this.#messages = [];
    this.#waiting.clear();
    [this.#aim, this.isHit, this.isQueued] = [aim, false, false];
    this.#begunMs = this.activeAtMs = this.nowMs();
    return this.#messages;
  }

  release(): void {
    [this.#isReleased, this.#aim] = [true, undefined];
  }

  /** The HTTP requests and mails that programs have sent to other hosts than the app. */
  calls(): readonly (readonly [peer: string, call: Call])[] {
    return this.#written.flatMap(({ peer, chunks }) => [...callsIn(Buffer.concat(chunks))].map((call) => [peer, call] as const));
  }

  /** Call it before the process uses the network. */
  attach(process: RunningProcess): void {
    const { tcp, node } = process;
    if (this.apps.includes(node)) this.processes.set(node, process);
    this.incarnations.set(node, process.incarnation);
    const [connect, listen] = [tcp.connect.bind(tcp), tcp.listen.bind(tcp)];
    tcp.connect = (...args) => {
      const connection = connect(...args);
      if (connection.remote.node !== node) this.workers.delete(connection.remote.node);
      if (!this.apps.includes(connection.remote.node)) this.#watch(process, connection, args.at(-1) as TcpHandler);
      return connection;
    };
    tcp.listen = (port, accept, options) => {
      // Such an app has a proxy on its machine in production. Fastify listens there by default.
      const isLocal = this.apps.includes(node) && options?.address === '127.0.0.1';
      const listener = listen(port, accept, isLocal ? { ...options, address: '0.0.0.0' } : options);
      if (node === this.apps[0] && typeof listener.port === 'number') this.ports.add(listener.port);
      return listener;
    };
  }

  #watch(process: RunningProcess, connection: TcpConnection, handler: TcpHandler): void {
    const peer = connection.remote.node;
    const isApp = this.apps.includes(process.node);
    const protocol = this.protocols.get(peer) ?? 'other';
    const read = READERS[protocol](peer);
    const chunks: Uint8Array[] = [];
    if (protocol === 'other') this.#written.push({ peer, chunks });
    const [send, end, data] = [connection.send.bind(connection), connection.end.bind(connection), handler.data.bind(handler)];
    /** The writes of each message that waits. */
    const held: (() => void)[][] = [];
    let [hasRead, isLosing, isBackground] = [false, false, false];

    const flushOnRelease = (writes: readonly (() => void)[]): void => {
      if (!this.#isReleased || held[0] !== writes) return void process.ambient.after(LOOK_MS * 1_000, () => flushOnRelease(writes));
      held.shift();
      this.activeAtMs = this.nowMs();
      for (const write of writes) write();
    };
    const isForeground = (begun: Begun): boolean => {
      // The end of a transaction belongs to whatever ran in it.
      if (!begun.isStep) return !this.#background.has(begun.signature) || /^(?:begin|start)\b/i.test(begun.text);
      const isOfRequest = this.openRequests > 0 && this.#shared.has(begun.signature);
      if (!SQL_ENDS_TRANSACTION.test(begun.text)) isBackground = this.#background.has(begun.signature) && !isOfRequest;
      return !isBackground;
    };

    connection.send = (bytes, done) => {
      const begun = read(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), hasRead)
        .map((one) => (isApp ? one : { ...one, signature: `${process.node}: ${one.signature}` }))
        .filter(isForeground);
      hasRead = false;
      if (begun.some(({ isStep }) => isStep)) this.activeAtMs = this.nowMs();
      const ofOtherHost = isApp ? [] : begun.filter(({ isStep }) => isStep).map((one) => ({ ...one, occurrence: 1, atMs: this.nowMs() }));
      for (const one of ofOtherHost) this.onOtherHost?.(one);
      const step = isApp ? this.#note(begun) : undefined;
      const action = this.#actionAt(step);
      if (step !== undefined && held.length > 0) this.isQueued = true;
      else if (step !== undefined) this.#waiting.add(connection);
      if (action === 'hold-reply') this.#pauseUntilRelease(process, connection);
      isLosing ||= action === 'lose';
      if (action === 'hold' || (step !== undefined && held.length > 0)) {
        const writes: (() => void)[] = [];
        held.push(writes);
        process.ambient.after(LOOK_MS * 1_000, () => flushOnRelease(writes));
      }
      const pass = (then: typeof done): void => {
        this.sending = step ?? ofOtherHost[0];
        send(bytes, then);
        this.sending = undefined;
        // A fault may have killed the process before the write.
        if (protocol === 'other' && process.isAlive()) chunks.push(bytes);
      };
      if (held.length === 0) return pass(done);
      held.at(-1)?.push(() => pass(() => undefined));
      done();
    };
    connection.end = () => void (held.at(-1)?.push(end) ?? end());
    handler.data = (bytes) => {
      hasRead = true;
      this.#waiting.delete(connection);
      if (!isLosing) return data(bytes);
      connection.reset();
      handler.failed('reset');
    };
  }

  #pauseUntilRelease(process: RunningProcess, connection: TcpConnection): void {
    const resume = connection.resume.bind(connection);
    connection.pause();
    // The socket resumes whenever it wants more data.
    connection.resume = () => undefined;
    const look = (): void => {
      if (!this.#isReleased) return void process.ambient.after(LOOK_MS * 1_000, look);
      this.activeAtMs = this.nowMs();
      connection.resume = resume;
      resume();
    };
    look();
  }

  /** Returns the step among the messages of one write. */
  #note(begun: readonly Begun[]): Message | undefined {
    let step: Message | undefined;
    for (const one of begun) {
      const occurrence = (this.#messages.findLast(({ signature }) => signature === one.signature)?.occurrence ?? 0) + 1;
      const message = { ...one, isStep: one.isStep && step === undefined, occurrence, atMs: this.nowMs() - this.#begunMs };
      if (message.isStep) step = message;
      this.#messages.push(message);
    }
    return step;
  }

  #actionAt(step: Message | undefined): Aim['action'] | undefined {
    const aim = this.#aim;
    if (aim === undefined || step?.signature !== aim.at.signature || step.occurrence !== aim.at.occurrence) return undefined;
    this.isHit = true;
    return aim.action;
  }
}
