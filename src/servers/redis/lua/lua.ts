/** Compiles and runs scripts, and converts between values of Lua and of JavaScript. */
import { LuaMachine } from './machine.js';
import { PRELUDE } from './prelude.js';
import { JSON_NULL, LuaError, type LuaValue, textOf } from './values.js';

/** From lua.h. */
const REGISTRY = -10_000;
const FIRST_UPVALUE = -10_003;
const TYPE = { boolean: 1, lightUserdata: 2, number: 3, string: 4, table: 5 } as const;
/** Ends a table that contains itself. */
const NESTING_MAX = 1_000;

/** A function for scripts, with all its results. It throws LuaError to raise an error there. */
export type LuaFunction = (args: readonly LuaValue[]) => readonly LuaValue[];

export class Lua {
  readonly #machine = new LuaMachine();
  readonly #api = this.#machine.api;
  readonly #state = this.#api.luaL_newstate();
  /** Where `lua_tolstring` writes a length. */
  readonly #length = this.#api.malloc(4);
  /** References to the results of the prelude. */
  readonly #environment: number;
  readonly #globals: number;
  readonly #errorHandler: number;

  /** @param functions by names such as `redis.call` */
  constructor(functions: Readonly<Record<string, LuaFunction>>) {
    const [api, state] = [this.#api, this.#state];
    for (const open of [api.luaopen_base, api.luaopen_table, api.luaopen_string, api.luaopen_math, api.luaopen_debug]) open(state);
    api.lua_settop(state, 0);
    const natives = Object.values(functions);
    const pointer = this.#machine.pointerTo((caller) => this.#callNative(caller, natives[api.lua_tonumber(caller, FIRST_UPVALUE)]));
    this.#load(PRELUDE, 'prelude');
    api.lua_createtable(state, 0, 0);
    for (const [index, name] of Object.keys(functions).entries()) {
      this.#push(state, name);
      this.#push(state, index);
      api.lua_pushcclosure(state, pointer, 1);
      api.lua_rawset(state, -3);
    }
    this.#push(state, JSON_NULL);
    if (api.lua_pcall(state, 2, 3, 0) !== 0) throw new Error(`the prelude of Lua failed: ${textOf(this.#pop())}`);
    this.#errorHandler = api.luaL_ref(state, REGISTRY);
    this.#globals = api.luaL_ref(state, REGISTRY);
    this.#environment = api.luaL_ref(state, REGISTRY);
  }

  /** Returns a reference for `call`. Throws LuaError. */
  compile(source: string): number {
    const [api, state] = [this.#api, this.#state];
    this.#load(source, 'user_script');
    api.lua_rawgeti(state, REGISTRY, this.#environment);
    api.lua_setfenv(state, -2);
    return api.luaL_ref(state, REGISTRY);
  }

  /** Runs a compiled script with these global variables. Throws LuaError, whose value is a table with `err` and `line`. */
  call(reference: number, globals: Readonly<Record<string, LuaValue>>): LuaValue {
    const [api, state] = [this.#api, this.#state];
    api.lua_settop(state, 0);
    api.lua_rawgeti(state, REGISTRY, this.#errorHandler);
    api.lua_rawgeti(state, REGISTRY, this.#globals);
    for (const [name, value] of Object.entries(globals)) {
      this.#push(state, name);
      this.#push(state, value);
      api.lua_rawset(state, -3);
    }
    api.lua_rawgeti(state, REGISTRY, reference);
    const status = api.lua_pcall(state, 0, 1, 1);
    const result = this.#pop();
    if (status === 0) return result;
    throw new LuaError(result);
  }

  #load(source: string, name: string): void {
    const machine = this.#machine;
    const status = machine.withString(`@${name}`, (label) =>
      machine.withString(source, (address, length) => this.#api.luaL_loadbuffer(this.#state, address, length, label)),
    );
    if (status !== 0) throw new LuaError(this.#pop());
  }

  #pop(): LuaValue {
    const value = this.#read(this.#state, -1);
    this.#api.lua_settop(this.#state, -2);
    return value;
  }

  #callNative(state: number, called: LuaFunction | undefined): number {
    const api = this.#api;
    try {
      const results = called?.(Array.from({ length: api.lua_gettop(state) }, (_, index) => this.#read(state, index + 1))) ?? [];
      for (const result of results) this.#push(state, result);
      return results.length;
    } catch (error) {
      if (!(error instanceof LuaError)) throw error;
      api.lua_settop(state, 0);
      api.luaL_where(state, 1);
      this.#push(state, typeof error.value === 'string' ? `${textOf(this.#read(state, -1))}${error.value}` : error.value);
    }
    return api.lua_error(state);
  }

  #makeRoom(state: number, depth: number): void {
    if (depth > NESTING_MAX || this.#api.lua_checkstack(state, 4) === 0) throw new LuaError('reached lua stack limit');
  }

  #push(state: number, value: LuaValue, depth = 0): void {
    const api = this.#api;
    this.#makeRoom(state, depth);
    if (value === undefined) api.lua_pushnil(state);
    else if (value === JSON_NULL) api.lua_pushlightuserdata(state, 0);
    else if (typeof value === 'boolean') api.lua_pushboolean(state, Number(value));
    else if (typeof value === 'number') api.lua_pushnumber(state, value);
    else if (typeof value === 'string') this.#machine.withString(value, (address, length) => api.lua_pushlstring(state, address, length));
    else {
      api.lua_createtable(state, 0, 0);
      for (const [key, item] of value) {
        this.#push(state, key, depth + 1);
        this.#push(state, item, depth + 1);
        api.lua_rawset(state, -3);
      }
    }
  }

  #read(state: number, index: number, depth = 0): LuaValue {
    const api = this.#api;
    switch (api.lua_type(state, index)) {
      case TYPE.boolean:
        return api.lua_toboolean(state, index) !== 0;
      case TYPE.lightUserdata:
        return JSON_NULL;
      case TYPE.number:
        return api.lua_tonumber(state, index);
      case TYPE.string: {
        const address = api.lua_tolstring(state, index, this.#length);
        const { bytes } = this.#machine;
        return bytes.toString('latin1', address, address + bytes.readUInt32LE(this.#length));
      }
      case TYPE.table: {
        const table = new Map<LuaValue, LuaValue>();
        this.#makeRoom(state, depth);
        // The traversal takes a copy of the table from the top of the stack.
        api.lua_pushvalue(state, index);
        api.lua_pushnil(state);
        while (api.lua_next(state, -2) !== 0) {
          const item = this.#read(state, -1, depth + 1);
          api.lua_settop(state, -2);
          table.set(this.#read(state, -1, depth + 1), item);
        }
        api.lua_settop(state, -2);
        return table;
      }
      default:
        return undefined;
    }
  }
}
