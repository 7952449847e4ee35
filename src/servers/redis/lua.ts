/** Runs Lua with the optional package `fengari`, a Lua in JavaScript whose tables keep the order of insertion. */
import { createRequire } from 'node:module';
import { loading } from '../../sim/guard/gate.js';
import { JSON_NULL, LuaError, type LuaValue, textOf } from './lua-values.js';
import { ReplyError } from './reply.js';

type State = object;
type Bytes = Uint8Array;
type NativeFunction = (state: State) => number;

/** What is used of fengari, which has no types. The names are those of Lua's interface for C. */
interface Fengari {
  readonly lua: {
    readonly LUA_OK: number;
    readonly LUA_REGISTRYINDEX: number;
    readonly LUA_TBOOLEAN: number;
    readonly LUA_TNUMBER: number;
    readonly LUA_TSTRING: number;
    readonly LUA_TTABLE: number;
    lua_error(state: State): never;
    lua_gettop(state: State): number;
    lua_next(state: State, index: number): number;
    lua_newtable(state: State): void;
    lua_pcall(state: State, args: number, results: number, handler: number): number;
    lua_pushboolean(state: State, value: boolean): void;
    lua_pushglobaltable(state: State): void;
    lua_pushjsfunction(state: State, value: NativeFunction): void;
    lua_pushlightuserdata(state: State, value: unknown): void;
    lua_pushnil(state: State): void;
    lua_pushnumber(state: State, value: number): void;
    lua_pushstring(state: State, value: Bytes): void;
    lua_pushvalue(state: State, index: number): void;
    lua_rawgeti(state: State, index: number, key: number): number;
    lua_rawset(state: State, index: number): void;
    lua_setglobal(state: State, name: Bytes): void;
    lua_settop(state: State, index: number): void;
    lua_toboolean(state: State, index: number): boolean;
    lua_tonumber(state: State, index: number): number;
    lua_tolstring(state: State, index: number): Bytes;
    lua_touserdata(state: State, index: number): unknown;
    lua_type(state: State, index: number): number;
  };
  readonly lauxlib: {
    luaL_loadbuffer(state: State, source: Bytes, size: number, name: Bytes): number;
    luaL_newstate(): State;
    luaL_ref(state: State, table: number): number;
    luaL_requiref(state: State, name: Bytes, open: NativeFunction, isGlobal: number): void;
    luaL_where(state: State, level: number): void;
  };
  readonly lualib: Readonly<Record<'luaopen_base' | 'luaopen_table' | 'luaopen_string' | 'luaopen_math', NativeFunction>>;
}

/** Makes the functions of Lua 5.1, for which scripts are written. Redis refuses new globals, which would outlive a script. */
const PRELUDE = `
unpack, loadstring, print, dofile, loadfile = table.unpack, load, nil, nil, nil
redis, cjson, cmsgpack, KEYS, ARGV = {}, {}, {}, {}, {}
setmetatable(_G, {
  __index = function(_, name) error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2) end,
  __newindex = function() error("Attempt to modify a readonly table", 2) end,
})`;

const PACKAGE = 'fengari';
/** Makes fengari write 2.0 as 2, as the Lua of Redis does. */
const SETTINGS = JSON.stringify({ LUA_COMPAT_FLOATSTRING: true });

let loaded: Fengari | undefined;

/** Throws ReplyError if the package is not installed. */
function fengari(): Fengari {
  loaded ??= loading(() => {
    const former = process.env['FENGARICONF'];
    process.env['FENGARICONF'] = SETTINGS;
    try {
      return createRequire(import.meta.url)(PACKAGE) as Fengari;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
      // The client sees it, also when a supervisor would restart the server.
      throw new ReplyError(
        `ERR Lua scripts need the package '${PACKAGE}', which is not installed; run 'npm install --save-dev ${PACKAGE}'`,
      );
    } finally {
      if (former === undefined) delete process.env['FENGARICONF'];
      else process.env['FENGARICONF'] = former;
    }
  });
  return loaded;
}

const bytes = (text: string): Bytes => new Uint8Array(Buffer.from(text, 'latin1'));

const TOKENS =
  /--\[(=*)\[.*?\]\1\]|--[^\n]*|\[(=*)\[.*?\]\2\]|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[A-Za-z_]\w*|(0[xX][\dA-Fa-f]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)/gs;

/** Writes integers as floats, because fengari computes with integers of 32 bits and the Lua of Redis has only floats. */
const withFloats = (source: string): string =>
  source.replace(TOKENS, (token: string, _comment: unknown, _string: unknown, numeral: string | undefined) =>
    numeral === undefined || !/^(0x.*|\d+)$/i.test(numeral) ? token : `${Number(numeral)}.0`,
  );

/** A function for scripts. It throws LuaError to raise an error there. */
export type LuaFunction = (args: readonly LuaValue[]) => LuaValue;

export class Lua {
  readonly #api = fengari();
  readonly #state: State;

  constructor() {
    const { lauxlib, lualib, lua } = this.#api;
    this.#state = lauxlib.luaL_newstate();
    for (const [name, open] of [
      ['_G', lualib.luaopen_base],
      ['table', lualib.luaopen_table],
      ['string', lualib.luaopen_string],
      ['math', lualib.luaopen_math],
    ] as const) {
      lauxlib.luaL_requiref(this.#state, bytes(name), open, 1);
    }
    lua.lua_settop(this.#state, 0);
    this.call(this.compile(PRELUDE, 'prelude'));
  }

  /** Returns a reference for `call`. Throws LuaError. */
  compile(source: string, name: string): number {
    const { lauxlib, lua } = this.#api;
    const text = bytes(withFloats(source));
    if (lauxlib.luaL_loadbuffer(this.#state, text, text.length, bytes(`@${name}`)) === lua.LUA_OK) {
      return lauxlib.luaL_ref(this.#state, lua.LUA_REGISTRYINDEX);
    }
    const message = this.#read(this.#state, -1);
    lua.lua_settop(this.#state, -2);
    throw new LuaError(message);
  }

  /** Runs a compiled script. Throws LuaError. */
  call(reference: number): LuaValue {
    const { lua } = this.#api;
    const state = this.#state;
    lua.lua_rawgeti(state, lua.LUA_REGISTRYINDEX, reference);
    const status = lua.lua_pcall(state, 0, 1, 0);
    const thrown = lua.lua_touserdata(state, -1);
    const result = this.#read(state, -1);
    lua.lua_settop(state, -2);
    if (status === lua.LUA_OK) return result;
    if (thrown instanceof Error) throw thrown;
    throw new LuaError(result);
  }

  setGlobal(name: string, value: LuaValue): void {
    const { lua } = this.#api;
    lua.lua_pushglobaltable(this.#state);
    this.#push(this.#state, name);
    this.#push(this.#state, value);
    // `lua_setglobal` would be refused like a script.
    lua.lua_rawset(this.#state, -3);
    lua.lua_settop(this.#state, -2);
  }

  /** Sets a global table of functions and constants. */
  addModule(name: string, items: Readonly<Record<string, LuaFunction | number>>): void {
    const { lua } = this.#api;
    lua.lua_newtable(this.#state);
    for (const [key, item] of Object.entries(items)) {
      this.#push(this.#state, key);
      if (typeof item === 'number') this.#push(this.#state, item);
      else lua.lua_pushjsfunction(this.#state, this.#native(item));
      lua.lua_rawset(this.#state, -3);
    }
    lua.lua_setglobal(this.#state, bytes(name));
  }

  /** Where the running script is, such as `user_script:3`. */
  where(): string {
    const { lua, lauxlib } = this.#api;
    lauxlib.luaL_where(this.#state, 1);
    const where = textOf(this.#read(this.#state, -1));
    lua.lua_settop(this.#state, -2);
    return where.replace(/: $/, '');
  }

  #native(called: LuaFunction): NativeFunction {
    const { lua } = this.#api;
    return (state) => {
      const args = Array.from({ length: lua.lua_gettop(state) }, (_, index) => this.#read(state, index + 1));
      try {
        this.#push(state, called(args));
        return 1;
      } catch (error) {
        if (!(error instanceof LuaError)) throw error;
        this.#push(state, error.value);
      }
      return lua.lua_error(state);
    };
  }

  #push(state: State, value: LuaValue): void {
    const { lua } = this.#api;
    if (value === undefined) lua.lua_pushnil(state);
    else if (value === JSON_NULL) lua.lua_pushlightuserdata(state, JSON_NULL);
    else if (typeof value === 'boolean') lua.lua_pushboolean(state, value);
    else if (typeof value === 'number') lua.lua_pushnumber(state, value);
    else if (typeof value === 'string') lua.lua_pushstring(state, bytes(value));
    else {
      lua.lua_newtable(state);
      for (const [key, item] of value) {
        this.#push(state, key);
        this.#push(state, item);
        lua.lua_rawset(state, -3);
      }
    }
  }

  #read(state: State, index: number): LuaValue {
    const { lua } = this.#api;
    switch (lua.lua_type(state, index)) {
      case lua.LUA_TBOOLEAN:
        return lua.lua_toboolean(state, index);
      case lua.LUA_TNUMBER:
        return lua.lua_tonumber(state, index);
      case lua.LUA_TSTRING:
        return Buffer.from(lua.lua_tolstring(state, index)).toString('latin1');
      case lua.LUA_TTABLE: {
        const table = new Map<LuaValue, LuaValue>();
        // The traversal takes a copy of the table from the top of the stack.
        lua.lua_pushvalue(state, index);
        lua.lua_pushnil(state);
        while (lua.lua_next(state, -2) !== 0) {
          const item = this.#read(state, -1);
          lua.lua_settop(state, -2);
          table.set(this.#read(state, -1), item);
        }
        lua.lua_settop(state, -2);
        return table;
      }
      default:
        return lua.lua_touserdata(state, index) === JSON_NULL ? JSON_NULL : undefined;
    }
  }
}
