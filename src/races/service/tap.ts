/** Sits between the programs of a service and their outgoing connections. It notes what they send, and acts on a chosen message. */
import type { RunningProcess } from '../../core/environment.js';
import type { TcpConnection, TcpHandler } from '../../core/tcp.js';
import { changesStore, type Operation, type Protocol, type Reader } from '../../wire/protocol.js';
import { type Access, ANY, joined } from '../access.js';
import type { Habits } from '../habits.js';
import type { Message } from '../observation.js';
import { factOf } from '../stores/calls/call-facts.js';
import { type Call, callsIn, type Conversation } from '../stores/calls/calls.js';
import { accessOfCall, callProtocol } from '../stores/calls/protocol.js';
import { differsFromPolls } from '../tolerances/polls.js';
import { isNamed, type MessageName } from '../trial.js';
import { Callbacks } from './callbacks.js';
import { type Done, Line } from './line.js';
import { LongTimers } from './long-timers.js';

export interface Aim {
  readonly at: MessageName;
  /** Called before that message is written. */
  act(line: Line): void;
}

/** How the messages to one host are read. */
interface Peer {
  readonly protocol: Protocol;
  accessOf(operation: Operation): Access;
}

interface Tapped {
  readonly number: number;
  readonly process: RunningProcess;
  readonly peer: Peer;
  readonly reader: Reader;
  readonly line: Line;
  readonly send: TcpConnection['send'];
  /** Unless the peer is a store. */
  readonly conversation: Conversation | undefined;
  last?: Message | undefined;
  /** The write to which the next values belong. A client may bind them after the reply to its statement. */
  binding?: Message | undefined;
  readonly session: Session;
}

/** What runs one transaction at a time: a connection, or a session that operations name. */
interface Session {
  /** Whether its last step was background work. */
  isBackground: boolean;
  transaction: 'none' | 'reading' | 'writing';
}

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

type Followed = Omit<Message, 'occurrence' | 'atMs'>;
type Effect = Access & Pick<Message, 'commits' | 'isNested'>;

/** Predicts from the text what a statement does to the session's transaction. `correct` has the last word. */
function followStatement(tapped: Tapped, session: Session, statement: Operation): Effect {
  const access = tapped.peer.accessOf(statement);
  // A function may write too.
  const mayWrite = changesStore(statement) || (statement.isStep && access.reads.has(ANY));
  const isNested = statement.transaction === 'begin' && tapped.session.transaction !== 'none';
  if (statement.transaction === 'begin') session.transaction = 'reading';
  if (mayWrite && session.transaction === 'reading') session.transaction = 'writing';
  const commits = statement.transaction === 'end' ? session.transaction === 'writing' : mayWrite && session.transaction === 'none';
  if (statement.transaction === 'end') session.transaction = 'none';
  return { ...access, commits, isNested };
}

function joinedEffects(effects: readonly Effect[]): Effect {
  const any = (flag: 'commits' | 'isNested' | 'isGuarded'): boolean => effects.some((effect) => effect[flag] === true);
  return { ...joined(effects), isGuarded: any('isGuarded'), commits: any('commits'), isNested: any('isNested') };
}

function follow(tapped: Tapped, session: Session, { statements, ...operation }: Operation): Followed {
  const effect =
    statements === undefined
      ? followStatement(tapped, session, operation)
      : joinedEffects(statements.map((statement) => followStatement(tapped, session, statement)));
  return { ...operation, ...effect, connection: tapped.number };
}

/** The server may disagree with the text: a procedure can begin or commit, and an error can roll back or skip a COMMIT. */
function correct({ session, last }: Tapped, isInTransaction: boolean): void {
  if (isInTransaction === (session.transaction !== 'none')) return;
  const hasWritten = session.transaction === 'writing' || last?.commits === true;
  const inside = hasWritten ? 'writing' : 'reading';
  session.transaction = isInTransaction ? inside : 'none';
  if (last === undefined) return;

  const edge = isInTransaction ? 'begin' : 'end';
  // An edge that was predicted has not happened.
  last.transaction = last.transaction === undefined ? edge : undefined;
  last.commits ||= hasWritten;
}

/** As a status has them. Longer ones are prose. */
const WORDS = /(?<![\p{L}\d])\p{L}[\p{L}\p{M} _-]{0,80}(?![\p{L}\d])/gu;
const WORDS_MAX = 200;

function noteWords({ binding, reader: { bound = [] } }: Tapped): void {
  if (binding === undefined) return;
  const words = bound.flatMap((value) => value.match(WORDS) ?? []);
  if (words.length > 0) binding.words = [...new Set(words)].slice(0, WORDS_MAX);
}

export class Tap {
  /** The hosts of the app, the first instance first. */
  readonly apps: string[] = [];
  /** By the name of the host. */
  readonly stores = new Map<string, Peer>();
  /** The latest main process of each instance. */
  readonly processes = new Map<string, RunningProcess>();
  /** The other programs of the service that nobody has connected to. A fake that is called is no worker. */
  readonly workers = new Set<string>();
  /** The latest of each host. */
  readonly incarnations = new Map<string, number>();
  /** Those on which the app has listened, in that order. */
  readonly ports = new Set<number>();
  readonly nowMs: () => number;
  readonly callbacks: Callbacks;
  readonly longTimers = new LongTimers();
  /** For the second instance of a worker, the name of the first. Their messages have the same signatures. */
  readonly copies = new Map<string, string>();
  /** Called before each step of any host is written. */
  onStep: ((message: Message, line: Line) => void) | undefined;
  /** Called when a program starts, before it has done anything. */
  onStart: (() => void) | undefined;
  habits: Habits;
  /** When a program has last sent something that is no background work. */
  activeAtMs = 0;
  /** The messages that are being handed to the network at this moment. */
  sending: readonly Message[] = [];
  hasUsedStore = false;
  /** Whether the aim since `begin` was met. */
  isHit = false;
  /** Whether a message since `begin` waits behind a held one. */
  isQueued = false;
  /** Requests of the trial that wait for their response. */
  openRequests = 0;
  /** Called with the messages of workers and other hosts. Their signatures begin with the name of the host. */
  onOtherHost: ((message: Message) => void) | undefined;
  /** Signatures of the writes that programs have sent while no request was open, without polling and without rare jobs that change nothing. */
  readonly strayWrites = new Set<string>();
  /** Hosts that drop each new connection of the service for now. */
  readonly refusing = new Set<string>();
  /** By the name of the store: how many messages it has got that may commit. */
  readonly commits = new Map<string, number>();
  /** Grows whenever a store begins a statement or a command, and with each of its replies. */
  storeSteps = 0;
  #lines: Line[] = [];
  /** The connections that were used since `begin`, and wait for their server. */
  readonly #waiting = new Set<Tapped>();
  /** The connections of all programs whose last statement is no background work, and has got no reply. */
  readonly #unanswered = new Set<Tapped>();
  /** Each with the connection that it has used last. */
  readonly #inTransaction = new Map<Session, Tapped>();
  readonly #namedSessions = new Map<string, Session>();
  readonly #conversations: Conversation[] = [];
  #messages: Message[] = [];
  #connections = 0;
  #begunMs = 0;
  #aim: Aim | undefined;
  #isReleased = false;
  #hasTrialBegun = false;

  constructor(habits: Habits, nowMs: () => number) {
    this.habits = habits;
    this.nowMs = nowMs;
    this.callbacks = new Callbacks(nowMs);
  }

  get port(): number | undefined {
    return [...this.ports][0];
  }

  /** Those of the app since `begin`. */
  get messages(): readonly Message[] {
    return this.#messages;
  }

  get hasOpenTransaction(): boolean {
    return this.#withTransaction.length > 0;
  }

  /** The sessions that are in a transaction, and wait for nothing from their server. */
  get idleInTransaction(): number {
    return this.#withTransaction.filter((tapped) => !this.#waiting.has(tapped)).length;
  }

  /** A transaction ends with its process, and with its connection unless a named session has it. */
  get #withTransaction(): readonly Tapped[] {
    const lasts = (session: Session, tapped: Tapped): boolean =>
      session === tapped.session ? tapped.line.isOpen : tapped.process.isAlive();
    return [...this.#inTransaction].flatMap(([session, tapped]) => (lasts(session, tapped) ? [tapped] : []));
  }

  /** The open connections from the app and its workers to other hosts. */
  get lines(): readonly Line[] {
    return this.#lines.filter(({ isOpen, from }) => isOpen && this.isOfService(from));
  }

  /** Whether the host runs the app or a worker, and no store or fake. */
  isOfService(host: string): boolean {
    return this.apps.includes(host) || this.workers.has(host);
  }

  get isWaitingForServer(): boolean {
    return this.#waiting.size > 0;
  }

  /** Whether a statement of the trial has got no reply, while another session of its store is in a transaction. */
  get isWaitingForLock(): boolean {
    const blocks = (holder: Tapped, waiter: Tapped): boolean => holder !== waiter && holder.peer === waiter.peer;
    // The server may keep the transaction of a process that has died.
    const holders = [...this.#inTransaction.values()];
    return [...this.#unanswered].some((waiter) => waiter.line.isOpen && holders.some((holder) => blocks(holder, waiter)));
  }

  /** A request is sent now. Returns the list to which the messages of the app are added until the next call. */
  begin(aim?: Aim): readonly Message[] {
    this.#messages = [];
    this.#waiting.clear();
    this.#aim = aim;
    this.isHit = false;
    this.isQueued = false;
    this.#begunMs = this.nowMs();
    this.activeAtMs = this.#begunMs;
    return this.#messages;
  }

  /** A trial begins, which may hold messages again. */
  reset(): void {
    this.#hasTrialBegun = true;
    this.#isReleased = false;
    this.onStep = undefined;
    this.onStart = undefined;
    this.callbacks.forget();
  }

  /** Holds the next such step of any host. Returns the function that says whether it has come. */
  holdFirst(isMeant: (message: Message) => boolean): () => boolean {
    let isHeld = false;
    this.onStep = (message, line) => {
      if (isHeld || !isMeant(message)) return;
      isHeld = true;
      line.hold();
    };
    return () => isHeld;
  }

  release(): void {
    this.#isReleased = true;
    this.#aim = undefined;
  }

  /** The HTTP requests and mails that programs have sent to other hosts than the app. */
  calls(): readonly Call[] {
    return this.#conversations.flatMap((conversation) => callsIn(conversation).slice(conversation.earlier));
  }

  /** The calls so far are no part of the trial. */
  forgetCalls(): void {
    for (const conversation of this.#conversations) conversation.earlier = callsIn(conversation).length;
  }

  /** Call it before the process uses the network. */
  attach(process: RunningProcess): void {
    const { tcp, node } = process;
    if (this.apps.includes(node)) this.processes.set(node, process);
    this.incarnations.set(node, process.incarnation);
    this.onStart?.();
    if (this.apps.includes(node) || this.workers.has(node)) this.longTimers.attach(process);

    const step = process.step.bind(process);
    process.step = (...what) => {
      if (this.stores.has(node)) this.storeSteps++;
      return step(...what);
    };

    const connect = tcp.connect.bind(tcp);
    tcp.connect = (from, to, handler) => {
      const connection = connect(from, to, handler);
      if (connection.remote.node !== node) this.workers.delete(connection.remote.node);
      if (!this.apps.includes(connection.remote.node)) this.#watch(process, connection, handler);
      else if (!this.apps.includes(node) && !this.workers.has(node))
        this.callbacks.watch(node, connection, handler, this.#lineOf(process, connection, handler));
      return connection;
    };

    const listen = tcp.listen.bind(tcp);
    tcp.listen = (port, accept, options) => {
      // Such an app has a proxy on its machine in production. Fastify listens there by default.
      const isLocal = this.apps.includes(node) && options?.address === '127.0.0.1';
      const listener = listen(port, accept, isLocal ? { ...options, address: '0.0.0.0' } : options);
      if (node === this.apps[0] && typeof listener.port === 'number') this.ports.add(listener.port);
      return listener;
    };
  }

  #watch(process: RunningProcess, connection: TcpConnection, handler: TcpHandler): void {
    const host = connection.remote.node;
    const { namesOperations } = this.habits;
    const peer: Peer = this.stores.get(host) ?? {
      protocol: () => callProtocol(host, namesOperations),
      accessOf: (operation) => accessOfCall(host, operation),
    };
    const conversation = this.stores.has(host) ? undefined : { peer: host, sent: [], received: [], earlier: 0, namesOperations };
    if (conversation !== undefined) this.#conversations.push(conversation);
    const line = this.#lineOf(process, connection, handler);
    this.#lines = [...this.#lines.filter(({ isOpen }) => isOpen), line];
    if (this.refusing.has(host) && this.isOfService(process.node)) line.drop();
    const send = connection.send.bind(connection);
    const tapped: Tapped = {
      number: this.#connections++,
      process,
      peer,
      reader: peer.protocol(host),
      line,
      send,
      conversation,
      session: { isBackground: false, transaction: 'none' },
    };

    connection.send = (bytes, done) => this.#sends(tapped, bytes, done);
    const data = handler.data.bind(handler);
    handler.data = (bytes) => {
      this.#receives(tapped, bytes);
      data(bytes);
    };
  }

  #lineOf(process: RunningProcess, connection: TcpConnection, handler: TcpHandler): Line {
    return new Line(process, connection, handler, {
      nowMs: this.nowMs,
      isReleased: () => this.#isReleased,
      onResumed: () => void (this.activeAtMs = this.nowMs()),
    });
  }

  #receives(tapped: Tapped, bytes: Uint8Array): void {
    this.#waiting.delete(tapped);
    if (tapped.conversation === undefined) this.storeSteps++;
    this.#unanswered.delete(tapped);
    tapped.conversation?.received.push(bytes);
    const changesNothing = tapped.reader.received?.(bufferOf(bytes)) === true;
    if (changesNothing && tapped.last !== undefined) tapped.last.changesNothing = true;
    if (tapped.reader.isInTransaction === undefined) return;
    correct(tapped, tapped.reader.isInTransaction);
    this.#noteTransaction(tapped, tapped.session);
  }

  #sends(tapped: Tapped, bytes: Uint8Array, done: Done): void {
    const { node } = tapped.process;
    const isApp = this.apps.includes(node);
    const all = tapped.reader
      .sent(bufferOf(bytes))
      .map((one) => this.#follow(tapped, one))
      .map((one) => (isApp ? one : { ...one, signature: `${this.copies.get(node) ?? node}: ${one.signature}` }));
    for (const one of all) if (this.#isStrayWrite(one)) this.strayWrites.add(one.signature);
    const isWork = all.length > 0 && this.#differsFromPolls(tapped, bytes);
    const operations = isWork ? all : all.filter((one) => this.#isForeground(this.#sessionOf(tapped, one), one));
    if (operations.some(({ isStep }) => isStep)) {
      this.activeAtMs = this.nowMs();
      this.#unanswered.add(tapped);
    }

    const messages = isApp ? this.#note(operations) : this.#noteOfOtherHost(operations);
    const step = messages.find(({ isStep }) => isStep);
    tapped.last = messages.at(-1);
    if (all.length > 0) tapped.binding = messages.find(({ isWrite }) => isWrite);
    noteWords(tapped);
    if (isApp && step !== undefined) this.#reaches(tapped, step);
    if (step !== undefined) this.onStep?.(step, tapped.line);

    // A hold inside a pipeline divides the write.
    const inner = messages.find((message) => isNamed(message, this.#aim?.at));
    if (inner?.pipelined === undefined || inner === step) return this.#write(tapped, bytes, messages, done);
    this.#write(tapped, bytes.subarray(0, inner.pipelined.offset), messages, () => undefined);
    this.#reaches(tapped, inner);
    this.#write(tapped, bytes.subarray(inner.pipelined.offset), [], done);
  }

  #follow(tapped: Tapped, operation: Operation): Followed {
    this.hasUsedStore ||= operation.isStep && tapped.conversation === undefined;
    const session = this.#sessionOf(tapped, operation);
    const followed = follow(tapped, session, operation);
    this.#noteTransaction(tapped, session);
    const { peer } = tapped.line;
    if (followed.commits && this.stores.has(peer)) this.commits.set(peer, (this.commits.get(peer) ?? 0) + 1);
    return followed;
  }

  #noteTransaction(tapped: Tapped, session: Session): void {
    if (session.transaction === 'none') this.#inTransaction.delete(session);
    else this.#inTransaction.set(session, tapped);
  }

  #sessionOf(tapped: Tapped, { session: name }: Operation): Session {
    if (name === undefined) return tapped.session;
    const session = this.#namedSessions.get(name) ?? { isBackground: false, transaction: 'none' };
    this.#namedSessions.set(name, session);
    return session;
  }

  #isStrayWrite({ signature, isWrite, writes }: Followed): boolean {
    const { background, occasional = [], rewritten = [] } = this.habits;
    if (!isWrite || this.openRequests > 0 || background.includes(signature)) return false;
    return !occasional.includes(signature) || rewritten.some((source) => writes.has(source));
  }

  /** Whether these bytes are a whole call to a route that is polled, with other content than the polls. */
  #differsFromPolls({ conversation }: Tapped, bytes: Uint8Array): boolean {
    const { polls } = this.habits;
    if (polls === undefined || conversation === undefined) return false;
    return callsIn({ ...conversation, sent: [bytes], received: [] }).some((call) => differsFromPolls(factOf(call), polls));
  }

  #isForeground(session: Session, { signature, isStep, transaction }: Operation): boolean {
    const { background, shared = [], occasional = [] } = this.habits;
    if (!isStep) return !background.includes(signature) || transaction === 'begin';
    const isOfRequest = this.openRequests > 0 && shared.includes(signature);
    const isPolling = background.includes(signature) && !isOfRequest;
    // Not during the setup, whose data must be the same before and after these are known.
    const isOfRareJob = this.#hasTrialBegun && this.openRequests === 0 && occasional.includes(signature);
    // The end of a transaction belongs to whatever ran in it.
    if (transaction !== 'end') session.isBackground = isPolling || isOfRareJob;
    return !session.isBackground;
  }

  /** Only one message of a write is a step. The others travel with it. */
  #note(operations: readonly Followed[]): readonly Message[] {
    const step = operations.find(({ isStep }) => isStep);
    return operations.map((operation) => {
      const previous = this.#messages.findLast(({ signature }) => signature === operation.signature);
      const message: Message = {
        ...operation,
        isStep: operation === step,
        occurrence: (previous?.occurrence ?? 0) + 1,
        atMs: this.nowMs() - this.#begunMs,
      };
      this.#messages.push(message);
      return message;
    });
  }

  #noteOfOtherHost(operations: readonly Followed[]): readonly Message[] {
    const steps = operations.filter(({ isStep }) => isStep);
    const messages = steps.map((operation) => ({ ...operation, occurrence: 1, atMs: this.nowMs() }));
    for (const message of messages) this.onOtherHost?.(message);
    return messages;
  }

  #reaches(tapped: Tapped, step: Message): void {
    const { line } = tapped;
    if (line.isHolding) {
      this.isQueued = true;
      line.hold(() => true);
    } else this.#waiting.add(tapped);

    const dueMs = this.nowMs() + (this.habits.delayMs ?? 0);
    if (this.habits.delayMs !== undefined && this.openRequests > 0) line.hold(() => this.nowMs() >= dueMs);

    if (this.#aim === undefined || !isNamed(step, this.#aim.at)) return;
    this.isHit = true;
    this.#aim.act(line);
  }

  #write({ process, line, send, conversation }: Tapped, bytes: Uint8Array, messages: readonly Message[], done: Done): void {
    const sendNow = (then: Done): void => {
      this.sending = messages;
      send(bytes, then);
      this.sending = [];
      // A fault may have killed the process before the write.
      if (process.isAlive()) conversation?.sent.push(bytes);
    };
    line.write(sendNow, done, bytes);
  }
}
