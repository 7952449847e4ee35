/** Lua scripts. One script runs at a time, and nothing else meanwhile. */
import { createHash } from 'node:crypto';
import { type Call, command, type Commands, container } from '../command.js';
import { Lua } from '../lua.js';
import { formatNumber, fromJson, LuaError, luaList, type LuaValue, textOf, toJson } from '../lua-values.js';
import { pack, unpack } from '../message-pack.js';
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
  'select',
]);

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
  if (typeof value === 'number') return Math.trunc(value);
  if (value === true) return 1;
  if (!(value instanceof Map)) return null;
  const [error, status] = [value.get('err'), value.get('ok')];
  if (typeof error === 'string') return new ReplyError(error);
  if (typeof status === 'string') return { status };
  const items: Reply[] = [];
  for (let index = 1; value.get(index) !== undefined; index++) items.push(fromLua(value.get(index)));
  return items;
}

const messageOf = (value: LuaValue): string => {
  const error = value instanceof Map ? value.get('err') : value;
  return typeof error === 'string' ? error : 'ERR unknown error';
};

class Scripts {
  readonly #lua = new Lua();
  /** Each script has the same random numbers, as on a real server. */
  readonly #resetRandom = this.#lua.compile('math.randomseed(0)', 'prelude');
  readonly #compiled = new Map<string, number>();
  readonly #sources = new Map<string, string>();
  /** Whose script runs. */
  #session: Connection | undefined;

  constructor() {
    const call = (args: readonly LuaValue[]): Reply => {
      try {
        return this.#run(args);
      } catch (error) {
        if (error instanceof ReplyError) return error;
        throw error;
      }
    };
    const withCode = (text: string): string => (text.startsWith('-') ? text.slice(1) : `ERR ${text}`);
    this.#lua.addModule('redis', {
      call: (args) => {
        const reply = call(args);
        if (reply instanceof ReplyError)
          throw new LuaError(
            new Map([
              ['err', reply.message],
              ['where', this.#lua.where()],
            ]),
          );
        return toLua(reply);
      },
      pcall: (args) => toLua(call(args)),
      error_reply: ([text]) => table('err', withCode(textOf(text))),
      status_reply: ([text]) => table('ok', textOf(text)),
      sha1hex: ([text]) => sha1(textOf(text)),
      log: () => undefined,
      replicate_commands: () => true,
      LOG_DEBUG: 0,
      LOG_VERBOSE: 1,
      LOG_NOTICE: 2,
      LOG_WARNING: 3,
    });
    this.#lua.addModule('cjson', { encode: ([value]) => toJson(value), decode: ([text]) => fromJson(textOf(text)) });
    this.#lua.addModule('cmsgpack', { pack: (values) => values.map(pack).join(''), unpack: ([text]) => unpack(textOf(text)) });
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
      throw new ReplyError(isUnknown ? 'ERR Unknown Redis command called from script' : WRONG_ARITY);
    }
  }

  load(source: string): string {
    const digest = sha1(source);
    if (!this.#compiled.has(digest)) {
      try {
        this.#compiled.set(digest, this.#lua.compile(source, 'user_script'));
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

  evaluate(given: string, { args, session }: Call): Reply {
    const digest = given.toLowerCase();
    const script = this.#compiled.get(digest);
    if (script === undefined) throw new ReplyError('NOSCRIPT No matching script. Please use EVAL.');
    const count = args.integer();
    if (count > args.left) throw new ReplyError("ERR Number of keys can't be greater than number of args");
    if (count < 0) throw new ReplyError("ERR Number of keys can't be negative");
    this.#lua.setGlobal('KEYS', luaList(args.take(count)));
    this.#lua.setGlobal('ARGV', luaList(args.rest()));
    this.#session = session;
    try {
      this.#lua.call(this.#resetRandom);
      return fromLua(this.#lua.call(script));
    } catch (error) {
      if (!(error instanceof LuaError)) throw error;
      const message = messageOf(error.value);
      const thrownAt = error.value instanceof Map ? error.value.get('where') : /^(user_script:\d+): /.exec(message)?.[1];
      const code = error.value instanceof Map ? '' : 'ERR ';
      throw new ReplyError(`${code}${message} script: ${digest}, on @${String(thrownAt)}.`);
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
    return own.evaluate(own.load(call.args.next()), call);
  }),
  EVALSHA: command(-3, (call) => scriptsOf(call).evaluate(call.args.next(), call)),
  SCRIPT: container({
    LOAD: command(3, (call) => scriptsOf(call).load(call.args.next())),
    EXISTS: command(-3, (call) => call.args.rest().map((digest) => (scriptsOf(call).has(digest) ? 1 : 0))),
    FLUSH: command(-2, (call) => {
      scriptsOf(call).clear();
      return OK;
    }),
  }),
};
