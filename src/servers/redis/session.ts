/** One connection of a client: its settings, its transaction, its subscriptions and the command that it waits for. */
import { Arguments } from './arguments.js';
import { type Call, type Command, type Commands, WAITING } from './command.js';
import { CommandReader } from './command-reader.js';
import { COMMANDS } from './commands/index.js';
import type { Keyspace } from './keyspace.js';
import { encode, NO_ARRAY, type Protocol, type Reply, ReplyError } from './reply.js';
import type { RedisState } from './redis-state.js';
import { WatchedKeys } from './watched-keys.js';
import type { Connection } from './connection.js';

const SHOWN_MAX = 128;
/** Run at once between MULTI and EXEC. */
const CONTROL = new Set(['exec', 'discard', 'multi', 'watch', 'quit', 'reset']);
/** What RESP2 allows after a subscription, since no other answer could be told from a message. */
const WHILE_SUBSCRIBED = new Set(['subscribe', 'unsubscribe', 'psubscribe', 'punsubscribe', 'ping', 'quit', 'reset']);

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
  return new ReplyError(`ERR unknown command '${name.slice(0, SHOWN_MAX)}', with args beginning with: ${shown}`);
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
    if (command === undefined) throw new ReplyError(`ERR unknown subcommand '${part}'. Try ${first.toUpperCase()} HELP.`);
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
  readonly #send: (bytes: Buffer) => void;
  readonly #close: () => void;
  readonly #log: (words: readonly string[]) => void;
  readonly #commands: (readonly string[])[] = [];
  #stopWaiting: (() => void) | undefined;
  #output = '';
  #isClosed = false;

  constructor(
    state: RedisState,
    send: (bytes: Buffer) => void,
    close: () => void,
    log: (words: readonly string[]) => void = () => undefined,
  ) {
    this.state = state;
    this.#send = send;
    this.#close = close;
    this.#log = log;
  }

  /** A session for commands that come from no connection. */
  static direct(state: RedisState): Session {
    const nothing = (): void => undefined;
    return new Session(state, nothing, nothing);
  }

  /** Makes it a client of the server. */
  open(): void {
    this.id = this.state.nextSessionId();
    this.state.sessions.add(this);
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

  receive(bytes: Buffer): void {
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
    this.#flush();
  }

  answer(reply: Reply): void {
    if (!this.#isClosed) this.#output += encode(reply, this.protocol);
  }

  /** Closes the connection after everything was sent. */
  end(): void {
    this.#flush();
    this.close();
    this.#close();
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
    if (output !== '') this.#send(Buffer.from(output, 'latin1'));
  }

  #runAll(): void {
    while (this.#stopWaiting === undefined && !this.#isClosed) {
      const words = this.#commands.shift();
      if (words === undefined || !this.state.process.step('command', words[0]?.toUpperCase() ?? '')) return;
      this.state.commands++;
      this.#log(words);
      const reply = this.#run(words);
      if (reply !== WAITING) this.answer(reply);
      this.state.serveWaiting();
    }
  }

  #run(words: readonly string[]): Reply | typeof WAITING {
    try {
      const plan = planned(words);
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

  /** Runs a command. Errors of a command are answers. */
  #runPlanned({ command, args, words }: Planned, mayWait: boolean): Reply | typeof WAITING {
    const call: Call = {
      args: new Arguments(args),
      db: this.db,
      session: this,
      state: this.state,
      waitFor: (keys, timeoutMs, attempt, nothing = NO_ARRAY) => {
        const reply = attempt();
        if (reply !== undefined) return reply;
        return mayWait ? this.#wait(keys, timeoutMs, () => this.state.recording(this.database, [words], attempt)) : nothing;
      },
    };
    try {
      return command.run(call);
    } catch (error) {
      if (error instanceof ReplyError) return error;
      throw error;
    }
  }

  /** Runs a command of a script or of a file. Throws ReplyError if there is no such command. */
  runNow(words: readonly string[]): Reply {
    const reply = this.#runPlanned(planned(words), false);
    return reply === WAITING ? null : reply;
  }

  #wait(keys: readonly string[], timeoutMs: number, attempt: () => Reply | undefined): typeof WAITING {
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
          reply = attempt();
        } catch (error) {
          if (!(error instanceof ReplyError)) throw error;
          reply = error;
        }
        if (reply !== undefined) answer(reply);
        return reply !== undefined;
      },
    };
    const timer = timeoutMs === 0 ? undefined : this.state.after(timeoutMs, () => answer(NO_ARRAY));
    this.state.waiting.add(waiting);
    this.#stopWaiting = () => {
      timer?.cancel();
      this.state.waiting.delete(waiting);
      this.#stopWaiting = undefined;
    };
    return WAITING;
  }

  /** Runs the transaction. */
  execute(): Reply {
    const { queued = [], hasRefused } = this;
    const haveChanged = this.watched.haveChanged;
    this.discard();
    if (hasRefused) throw new ReplyError('EXECABORT Transaction discarded because of previous errors.');
    if (haveChanged) return NO_ARRAY;
    const replies: Reply[] = [];
    for (const plan of queued) {
      const reply = this.#runPlanned(plan, false);
      if (reply !== WAITING) replies.push(reply);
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
    return { status: 'RESET' };
  }
}
