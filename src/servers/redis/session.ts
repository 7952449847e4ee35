/** One connection of a client: its settings, its transaction, its subscriptions and the command that it waits for. */
import type { RedisOperation } from '../../core/seams.js';
import { Arguments } from './arguments.js';
import { type Call, type Command, type Commands, WAITING } from './command.js';
import { CommandReader } from './command-reader.js';
import { COMMANDS } from './commands/index.js';
import type { Keyspace } from './keyspace.js';
import { encode, isEmptyReply, NO_ARRAY, type Protocol, type Reply, ReplyError, shownReply } from './reply.js';
import type { RedisState } from './redis-state.js';
import { WatchedKeys } from './watched-keys.js';
import type { Connection, Peer } from './connection.js';
import { NEED_MEMORY, OUT_OF_MEMORY } from './eviction.js';
import { BUSY, isWrite, LOADING, READ_ONLY, runsWhileBusy, runsWhileLoading } from './rejections.js';
import { GapError, notingGaps } from './gaps.js';
import { eventOfCommand } from './keyspace-events.js';

const SHOWN_MAX = 128;
/** Run at once between MULTI and EXEC. */
const CONTROL = new Set(['exec', 'discard', 'multi', 'watch', 'quit', 'reset']);
/** What RESP2 allows after a subscription, since no other answer could be told from a message. */
const WHILE_SUBSCRIBED = new Set(['subscribe', 'unsubscribe', 'psubscribe', 'punsubscribe', 'ping', 'quit', 'reset']);

const ENDS_TRANSACTION = new Set(['exec', 'discard', 'quit', 'reset']);
const WITHOUT_PASSWORD = new Set(['auth', 'hello', 'quit', 'reset']);
/** These change a stream or its groups in place. */
const STREAM_WRITES = /^x(?:del|trim|ack|claim|autoclaim|readgroup|group\|)/;
/** Output limits do not count the fixed buffer of a connection. */
const FIXED_OUTPUT_BYTES = 16_384;

const NOTHING = (): void => undefined;
const NO_PEER: Peer = { address: '', localAddress: '', unsentBytes: () => 0, send: NOTHING, end: NOTHING, destroy: NOTHING };

/** A command that was found, with the arguments after its name. */
interface Planned {
  readonly name: string;
  readonly command: Command;
  readonly args: readonly string[];
  readonly words: readonly string[];
}

const unknownCommand = (name: string, args: readonly string[]): ReplyError => {
  let shown = '';
  for (const argument of args) if (shown.length < SHOWN_MAX) shown += `'${argument.slice(0, SHOWN_MAX - shown.length)}' `;
  return new GapError(`ERR unknown command '${name.slice(0, SHOWN_MAX)}', with args beginning with: ${shown}`, name.toUpperCase());
};

const find = (commands: Commands, name: string): Command | undefined =>
  Object.hasOwn(commands, name.toUpperCase()) ? commands[name.toUpperCase()] : undefined;

/** Finds a command and checks the number of its words. Throws ReplyError. */
function planned(words: readonly string[]): Planned {
  const [first = '', ...args] = words;
  let command = find(COMMANDS, first);
  if (command === undefined) throw unknownCommand(first, args);
  let name = first.toLowerCase();
  const [part] = args;
  if (command.parts !== undefined && part !== undefined) {
    command = find(command.parts, part);
    if (command === undefined)
      throw new GapError(`ERR unknown subcommand '${part}'. Try ${first.toUpperCase()} HELP.`, `${first} ${part}`.toUpperCase());
    name += `|${part.toLowerCase()}`;
    args.shift();
  }
  const { arity } = command;
  if (arity < 0 ? words.length >= -arity : words.length === arity) return { name, command, args, words };
  throw new ReplyError(`ERR wrong number of arguments for '${name}' command`);
}

export class Session implements Connection {
  /** 0 for a session that is no client. */
  id = 0;
  readonly state: RedisState;
  readonly peer: Peer;
  readonly openedAt: number;
  activeAt: number;
  isAuthenticated: boolean;
  written = 0;
  readonly watched = new WatchedKeys();
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  protocol: Protocol = 2;
  name = '';
  database = 0;
  /** Commands between MULTI and EXEC. */
  queued: Planned[] | undefined;
  /** Whether one of them was refused, so that EXEC runs none. */
  hasRefused = false;
  readonly #reader = new CommandReader();
  readonly #log: (words: readonly string[]) => void;
  readonly #commands: (readonly string[])[] = [];
  #stopWaiting: (() => void) | undefined;
  #output = '';
  #isClosed = false;
  /** Since when its output is above the soft limit. */
  #backedUpAt: number | undefined;
  /** The server was above `maxmemory` when the running command began. */
  #wasFull = false;
  /** A script that has begun to write may finish, even on a full server. */
  #hasWritten = false;
  /** The running command is an EXEC that writes its own reply. None of that may leave before the transaction is in the log. */
  #isExecuting = false;

  constructor(state: RedisState, peer: Peer, log: (words: readonly string[]) => void = () => undefined) {
    this.state = state;
    this.peer = peer;
    this.openedAt = state.now();
    this.activeAt = this.openedAt;
    this.isAuthenticated = state.settings.values.requirepass === '';
    this.#log = log;
  }

  /** A session for commands that come from no connection. */
  static direct(state: RedisState): Session {
    return new Session(state, NO_PEER);
  }

  /** Makes it a client of the server. */
  open(): void {
    const { state } = this;
    if (state.sessions.size >= state.settings.values.maxclients) {
      this.answer(new ReplyError('ERR max number of clients reached'));
      return this.end();
    }
    this.id = state.nextSessionId();
    state.sessions.add(this);
    state.watchClients();
  }

  /** Runs a command of the handle. Throws ReplyError if there is no such command. */
  runDirectly(words: readonly string[]): Reply {
    const reply = this.state.recording(this.database, [words], () => this.runNow(words));
    this.state.serveWaiting();
    return reply;
  }

  get db(): Keyspace {
    const db = this.state.databases[this.database];
    if (db === undefined) throw new ReplyError('ERR DB index is out of range');
    return db;
  }

  get isSubscribed(): boolean {
    return this.channels.size + this.patterns.size > 0;
  }

  get isBlocked(): boolean {
    return this.#stopWaiting !== undefined;
  }

  get mayBeDropped(): boolean {
    return this.state.settings.values.timeout > 0 || this.#backedUpAt !== undefined;
  }

  dropIfOverdue(): void {
    const { timeout } = this.state.settings.values;
    const isIdle = timeout > 0 && !this.isSubscribed && !this.isBlocked && this.state.now() - this.activeAt > timeout * 1_000;
    if (isIdle || this.#isAboveLimit()) this.drop();
  }

  #isAboveLimit(): boolean {
    const { hardBytes, softBytes, softSeconds } =
      this.state.settings.values['client-output-buffer-limit'][this.isSubscribed ? 'pubsub' : 'normal'];
    const bytes = this.#output.length + this.peer.unsentBytes() - FIXED_OUTPUT_BYTES;
    if (hardBytes > 0 && bytes >= hardBytes) return true;
    this.#backedUpAt = softBytes > 0 && bytes >= softBytes ? (this.#backedUpAt ?? this.state.now()) : undefined;
    if (this.#backedUpAt === undefined) return false;
    this.state.watchClients();
    return this.state.now() - this.#backedUpAt > softSeconds * 1_000;
  }

  drop(): void {
    this.#output = '';
    this.close();
    this.peer.destroy();
  }

  receive(bytes: Buffer): void {
    this.activeAt = this.state.now();
    try {
      for (const command of this.#reader.read(bytes)) this.#commands.push(command);
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      this.#runAll();
      this.answer(error);
      this.end();
    }
    this.#runAll();
    this.#flush();
  }

  /** Sends what is no answer to a command of this connection. */
  push(reply: Reply): void {
    this.answer(reply);
    if (!this.#isExecuting) this.#flush();
  }

  answer(reply: Reply): void {
    this.#write(encode(reply, this.protocol));
  }

  #write(text: string): void {
    if (this.#isClosed) return;
    this.activeAt = this.state.now();
    this.#output += text;
    if (this.#isAboveLimit()) this.drop();
  }

  /** Closes the connection after everything was sent. */
  end(): void {
    this.#flush();
    this.close();
    this.peer.end();
  }

  /** Forgets the connection. */
  close(): void {
    this.#isClosed = true;
    this.#stopWaiting?.();
    this.watched.clear();
    this.state.sessions.delete(this);
  }

  #flush(): void {
    const output = this.#output;
    this.#output = '';
    if (output !== '') this.peer.send(Buffer.from(output, 'latin1'));
  }

  #runAll(): void {
    while (this.#stopWaiting === undefined && !this.#isClosed) {
      const words = this.#commands.shift();
      if (words === undefined || !this.state.process.step('command', words[0]?.toUpperCase() ?? '')) return;
      this.state.commands++;
      this.#log(words);
      const reply = this.#notingWrites(() => this.#run(words));
      this.state.process.calls?.ranCommand(words, reply === WAITING ? '' : shownReply(reply), false, {
        error: reply instanceof ReplyError ? reply.message : undefined,
        isEmpty: reply !== WAITING && isEmptyReply(reply),
        ...(words[0]?.toUpperCase() === 'EXEC' && (reply === NO_ARRAY || reply instanceof ReplyError) && { isRolledBack: true }),
      });
      if (reply !== WAITING && !this.#isExecuting) this.answer(reply);
      this.#isExecuting = false;
      this.state.serveWaiting();
    }
  }

  /** `WAIT` waits for the last write of its connection. */
  #notingWrites<T>(work: () => T): T {
    const { replica } = this.state;
    const before = replica?.progress.written;
    const result = work();
    if (replica !== undefined && replica.progress.written !== before) this.written = replica.progress.written;
    return result;
  }

  #run(words: readonly string[]): Reply | typeof WAITING {
    try {
      const plan = notingGaps(this, () => planned(words));
      this.#admit(plan);
      if (this.protocol === 2 && this.isSubscribed && !WHILE_SUBSCRIBED.has(plan.name)) {
        const allowed = '(P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context';
        throw new ReplyError(`ERR Can't execute '${plan.name}': only ${allowed}`);
      }
      if (this.queued === undefined || CONTROL.has(plan.name)) {
        const together = plan.name === 'exec' ? (this.queued ?? []) : [plan];
        return this.state.recording(
          this.database,
          together.map((one) => one.words),
          () => this.#runPlanned(plan, true),
        );
      }
      this.queued.push(plan);
      return { status: 'QUEUED' };
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      this.hasRefused = this.queued !== undefined;
      return error;
    }
  }

  /** Throws ReplyError if the client lacks the password, or the server cannot run the command now. The order is that of Redis. */
  #admit({ name }: Planned): void {
    const { state, queued } = this;
    const reject = (message: string): never => {
      if (name !== 'exec') throw new ReplyError(message);
      this.discard();
      throw new ReplyError(`EXECABORT Transaction discarded because of: ${message}`);
    };
    const needsPassword = !this.isAuthenticated && state.settings.values.requirepass !== '';
    if (needsPassword && !WITHOUT_PASSWORD.has(name)) reject('NOAUTH Authentication required.');
    this.#wasFull = !state.makeRoom();
    this.#hasWritten = false;
    const names = name === 'exec' ? (queued ?? []).map((plan) => plan.name) : [name];
    const needsMemory = names.some((one) => NEED_MEMORY.has(one)) || (queued !== undefined && !ENDS_TRANSACTION.has(name));
    if (needsMemory && this.#isFull()) reject(OUT_OF_MEMORY);
    if (names.some(isWrite) && this.#isRefused('write')) reject(READ_ONLY);
    if (state.isLoading && !names.every(runsWhileLoading)) reject(LOADING);
    if (!runsWhileBusy(name) && this.#isRefused('command')) reject(BUSY);
  }

  /** A server that may evict any key always makes room. */
  #isFull(): boolean {
    return this.#wasFull || (!this.state.settings.values['maxmemory-policy'].startsWith('allkeys') && this.#isRefused('allocate'));
  }

  /** Faults act only on clients, and not on the handle or on the commands of a file. */
  #isRefused(operation: RedisOperation): boolean {
    return this.id !== 0 && this.state.process.judgeRedis(operation) !== undefined;
  }

  /** Runs a command. Errors of a command are answers. */
  #runPlanned({ name, command, args, words }: Planned, mayWait: boolean): Reply | typeof WAITING {
    const { state } = this;
    const asCommand = <T>(work: () => T): T => {
      state.event = eventOfCommand(name);
      const reply = work();
      if (reply !== undefined && reply !== WAITING && reply !== NO_ARRAY && STREAM_WRITES.test(name)) state.changes++;
      return reply;
    };
    const call: Call = {
      args: new Arguments(args),
      db: this.db,
      session: this,
      state: this.state,
      waitFor: (keys, timeoutMs, attempt, nothing = NO_ARRAY, late = () => NO_ARRAY) => {
        const reply = attempt();
        if (reply !== undefined) return reply;
        return mayWait
          ? this.#wait(keys, timeoutMs, () => state.recording(this.database, [words], () => asCommand(attempt)), late)
          : nothing;
      },
    };
    try {
      return asCommand(() => command.run(call));
    } catch (error) {
      if (error instanceof ReplyError) return error;
      throw error;
    }
  }

  /** Runs a command of a script or of a file. Throws ReplyError if there is no such command. */
  runNow(words: readonly string[]): Reply {
    const plan = notingGaps(this, () => planned(words));
    const writes = isWrite(plan.name);
    if (writes && this.#isRefused('write')) return new ReplyError(READ_ONLY);
    if (!this.#hasWritten && NEED_MEMORY.has(plan.name) && this.#isFull()) return new ReplyError(OUT_OF_MEMORY);
    const reply = this.#runPlanned(plan, false);
    this.state.process.calls?.ranCommand(words, reply === WAITING ? '' : shownReply(reply), true);
    this.#hasWritten ||= writes;
    return reply === WAITING ? null : reply;
  }

  #wait(keys: readonly string[], timeoutMs: number, attempt: () => Reply | undefined, late: () => Reply): typeof WAITING {
    const answer = (reply: Reply): void => {
      this.#stopWaiting?.();
      this.push(reply);
      // Commands that arrived meanwhile run in a turn of their own, after those of others that were ready.
      this.state.process.ambient.after(0, () => {
        this.#runAll();
        this.#flush();
      });
    };
    const waiting = {
      db: this.db,
      keys,
      attempt: () => {
        let reply: Reply | undefined;
        try {
          reply = this.#notingWrites(attempt);
        } catch (error) {
          if (!(error instanceof ReplyError)) throw error;
          reply = error;
        }
        if (reply !== undefined) answer(reply);
        return reply !== undefined;
      },
    };
    const timer = timeoutMs === 0 ? undefined : this.state.after(timeoutMs, () => answer(late()));
    this.state.waiting.add(waiting);
    this.#stopWaiting = () => {
      timer?.cancel();
      this.state.waiting.delete(waiting);
      this.#stopWaiting = undefined;
    };
    return WAITING;
  }

  /** Runs the transaction. As in Redis, each command writes its own part of the reply: SUBSCRIBE has one for each channel, and HELLO changes the protocol. */
  execute(): Reply {
    const { queued = [], hasRefused } = this;
    const haveChanged = this.watched.haveChanged;
    this.discard();
    if (hasRefused) throw new ReplyError('EXECABORT Transaction discarded because of previous errors.');
    if (haveChanged) return NO_ARRAY;
    const replies: Reply[] = [];
    this.#isExecuting = true;
    this.#write(`*${queued.length}\r\n`);
    for (const plan of queued) {
      const reply = this.#runPlanned(plan, false);
      this.state.process.calls?.ranCommand(plan.words, reply === WAITING ? '' : shownReply(reply), true);
      if (reply === WAITING) continue;
      this.answer(reply);
      replies.push(reply);
    }
    return replies;
  }

  discard(): void {
    this.queued = undefined;
    this.hasRefused = false;
    this.watched.clear();
  }

  /** Back to the state of a new connection. */
  reset(): Reply {
    this.discard();
    this.channels.clear();
    this.patterns.clear();
    this.protocol = 2;
    this.name = '';
    this.database = 0;
    this.isAuthenticated = this.state.settings.values.requirepass === '';
    return { status: 'RESET' };
  }
}
