/** Lua scripts. One script runs at a time, and nothing else meanwhile. */
import { createHash } from 'node:crypto';
import { type Call, command, type Commands, container } from '../command.js';
import { gapInScript, noteGap, RefusedCommand } from '../gaps.js';
import { int64Of, LIBRARIES, randomIn, seededRandom } from '../lua/libraries.js';
import { Lua } from '../lua/lua.js';
import { formatNumber, LuaError, luaList, type LuaValue, numberOf, textOf } from '../lua/values.js';
import { formatDouble, OK, type Reply, ReplyError } from '../reply.js';
import type { Connection } from '../connection.js';

const ARGUMENT_DIGITS = 17;
const REFUSED = new Set([
  'multi',
  'exec',
  'discard',
  'watch',
  'unwatch',
  'subscribe',
  'unsubscribe',
  'psubscribe',
  'punsubscribe',
  'eval',
  'evalsha',
  'hello',
  'auth',
  'quit',
  'reset',
  'client',
  'config',
  'script',
  'wait',
]);

const UNKNOWN_COMMAND = 'ERR Unknown Redis command called from script';
const WRONG_ARITY = 'ERR Wrong number of args calling Redis command from script';

const sha1 = (text: string): string => createHash('sha1').update(text, 'latin1').digest('hex');

const table = (key: string, value: string): LuaValue => new Map([[key, value]]);

/** An answer as scripts see it, which is that of RESP2. */
function toLua(reply: Reply): LuaValue {
  if (reply === null) return false;
  if (typeof reply === 'string') return reply;
  if (typeof reply === 'number' || typeof reply === 'bigint') return Number(reply);
  if (reply instanceof ReplyError) return table('err', reply.message);
  if ('status' in reply) return table('ok', reply.status);
  if ('double' in reply) return formatDouble(reply.double);
  if ('absent' in reply) return false;
  if ('members' in reply) return luaList(reply.members.map(toLua));
  if ('kind' in reply) return luaList((reply.kind === 'named' ? reply.entries : reply.entries.flat()).map(toLua));
  return luaList(('push' in reply && !Array.isArray(reply) ? reply.push : (reply as readonly Reply[])).map(toLua));
}

function fromLua(value: LuaValue): Reply {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return int64Of(value);
  if (value === true) return 1;
  if (!(value instanceof Map)) return null;
  const [error, status] = [value.get('err'), value.get('ok')];
  if (typeof error === 'string') return new ReplyError(error);
  if (typeof status === 'string') return { status };
  const [double, map, set] = [value.get('double'), value.get('map'), value.get('set')];
  if (typeof double === 'number') return { double };
  if (map instanceof Map) return { kind: 'map', entries: [...map].map(([key, item]) => [fromLua(key), fromLua(item)]) };
  if (set instanceof Map) return { members: [...set.keys()].map(fromLua) };
  const items: Reply[] = [];
  for (let index = 1; value.get(index) !== undefined; index++) items.push(fromLua(value.get(index)));
  return items;
}

const messageOf = (value: LuaValue): string => {
  const error = value instanceof Map ? value.get('err') : value;
  return typeof error === 'string' ? error : 'ERR unknown error';
};

class Scripts {
  readonly #lua: Lua;
  readonly #compiled = new Map<string, number>();
  readonly #sources = new Map<string, string>();
  /** Whose script runs. */
  #session: Connection | undefined;
  /** What `math.random` uses in the running script. */
  #random: () => number = () => 0;

  constructor() {
    const call = (args: readonly LuaValue[]): Reply => {
      try {
        return this.#run(args);
      } catch (error) {
        if (error instanceof ReplyError) return error;
        throw error;
      }
    };
    // The first word of a message is its code.
    const withCode = (text: string): string => {
      const message = text.replace(/^-/, '');
      return message.includes(' ') ? message : `ERR ${message}`;
    };
    this.#lua = new Lua({
      ...LIBRARIES,
      'redis.call': (args) => {
        const reply = call(args);
        if (reply instanceof ReplyError) throw new LuaError(toLua(reply));
        return [toLua(reply)];
      },
      'redis.pcall': (args) => [toLua(call(args))],
      'redis.error_reply': ([text]) => [table('err', withCode(textOf(text)))],
      'redis.status_reply': ([text]) => [table('ok', textOf(text))],
      'redis.sha1hex': ([text]) => [sha1(textOf(text))],
      'redis.log': () => [],
      'redis.replicate_commands': () => [true],
      'redis.setresp': ([version]) => {
        if (version !== 2) throw new LuaError('the simulated Redis gives scripts only the replies of RESP2');
        return [];
      },
      'math.random': (args) => [randomIn(this.#random(), args)],
      'math.randomseed': ([seed]) => {
        this.#random = seededRandom(numberOf(seed));
        return [];
      },
    });
  }

  #run(args: readonly LuaValue[]): Reply {
    const words = args.map((argument) => {
      if (typeof argument === 'string') return argument;
      if (typeof argument === 'number') return formatNumber(argument, ARGUMENT_DIGITS);
      throw new ReplyError('ERR Lua redis lib command arguments must be strings or integers');
    });
    if (words.length === 0) throw new ReplyError('ERR Please specify at least one argument for this redis.call() call');
    if (REFUSED.has(String(words[0]).toLowerCase())) throw new ReplyError('ERR This Redis command is not allowed from script');
    try {
      return this.#session?.runNow(words) ?? null;
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      const isUnknown = error.message.startsWith('ERR unknown');
      const refusal = error instanceof RefusedCommand ? error.refusal : '';
      throw new ReplyError(isUnknown ? UNKNOWN_COMMAND + refusal : WRONG_ARITY);
    }
  }

  load({ args, state }: Call): string {
    const source = args.next();
    const digest = sha1(source);
    if (!this.#compiled.has(digest)) {
      noteGap(state.process, gapInScript(source));
      try {
        this.#compiled.set(digest, this.#lua.compile(source));
        this.#sources.set(digest, source);
      } catch (error) {
        if (!(error instanceof LuaError)) throw error;
        throw new ReplyError(`ERR Error compiling script (new function): ${messageOf(error.value)}`);
      }
    }
    return digest;
  }

  has(digest: string): boolean {
    return this.#compiled.has(digest.toLowerCase());
  }

  /** The words of a command, with the text of a script instead of its digest. */
  withSource(words: readonly string[]): readonly string[] {
    const [name = '', digest = '', ...args] = words;
    if (name.toUpperCase() !== 'EVALSHA') return words;
    return ['EVAL', this.#sources.get(digest.toLowerCase()) ?? '', ...args];
  }

  clear(): void {
    this.#compiled.clear();
  }

  evaluate(given: string, { args, session, state }: Call): Reply {
    const digest = given.toLowerCase();
    const script = this.#compiled.get(digest);
    if (script === undefined) throw new ReplyError('NOSCRIPT No matching script. Please use EVAL.');
    const count = args.integer();
    if (count > args.left) throw new ReplyError("ERR Number of keys can't be greater than number of args");
    if (count < 0) throw new ReplyError("ERR Number of keys can't be negative");
    const globals: Record<string, LuaValue> = { KEYS: luaList(args.take(count)), ARGV: luaList(args.rest()) };
    const { database } = session;
    this.#session = session;
    this.#random = state.random;
    try {
      return fromLua(this.#lua.call(script, globals));
    } catch (error) {
      if (!(error instanceof LuaError)) throw error;
      const line = error.value instanceof Map ? error.value.get('line') : undefined;
      if (line === undefined) throw new ReplyError(typeof error.value === 'string' ? `ERR ${error.value}` : messageOf(error.value));
      throw new ReplyError(`${messageOf(error.value)} script: ${digest}, on @user_script:${String(line)}.`);
    } finally {
      session.database = database;
    }
  }
}

/** Made by the first script, because it needs a package that other programs do without. */
function scriptsOf({ state }: Call): Scripts {
  const own = state.scripts instanceof Scripts ? state.scripts : new Scripts();
  state.scripts = own;
  return own;
}

export const scripts: Commands = {
  EVAL: command(-3, (call) => {
    const own = scriptsOf(call);
    return own.evaluate(own.load(call), call);
  }),
  EVALSHA: command(-3, (call) => scriptsOf(call).evaluate(call.args.next(), call)),
  SCRIPT: container({
    LOAD: command(3, (call) => scriptsOf(call).load(call)),
    EXISTS: command(-3, (call) => call.args.rest().map((digest) => (scriptsOf(call).has(digest) ? 1 : 0))),
    FLUSH: command(-2, (call) => {
      scriptsOf(call).clear();
      return OK;
    }),
  }),
};
