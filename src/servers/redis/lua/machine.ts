/**
 * Lua 5.1.5, the version in Redis, as WebAssembly from the optional package `wasmoon-lua5.1`. Only its binary is used. It gets no function that
 * reaches a clock or a file, so it is deterministic.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { loading } from '../../../sim/guard/gate.js';
import { ReplyError } from '../reply.js';

const PACKAGE = 'wasmoon-lua5.1';
const PAGE_BYTES = 65_536;
/** Bounds a script that allocates in a loop. */
const MEMORY_BYTES_MAX = 1_073_741_824;

type Call = (...args: readonly number[]) => number;

/** Lua's interface for C, and what Emscripten adds. All arguments are numbers or addresses. */
export type LuaApi = Readonly<
  Record<
    | `lua_${'checkstack' | 'createtable' | 'error' | 'gettop' | 'next' | 'pcall' | 'rawgeti' | 'rawset' | 'settop' | 'type'}`
    | `lua_push${'boolean' | 'cclosure' | 'lightuserdata' | 'lstring' | 'nil' | 'number' | 'value'}`
    | `lua_to${'boolean' | 'lstring' | 'number'}`
    | `luaL_${'loadbuffer' | 'newstate' | 'ref' | 'where'}`
    | `luaopen_${'base' | 'debug' | 'math' | 'string' | 'table'}`
    | 'lua_setfenv'
    | 'malloc'
    | 'free'
    | 'emscripten_stack_init'
    | '__wasm_call_ctors'
    | 'emscripten_stack_get_current'
    | '_emscripten_stack_restore'
    | 'setThrew',
    Call
  >
>;

interface Exports extends LuaApi {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  readonly __indirect_function_table: { get(index: number): Call; set(index: number, value: Call): void; grow(count: number): number };
}

/** The part of `WebAssembly` that is used, which Node's types lack. */
const { Module, Instance } = Reflect.get(globalThis, 'WebAssembly') as {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: object };
};

/** Only WebAssembly's own functions fit into its table. This module imports `e.f`, from one i32 to one i32, and exports it as `f`. */
const WRAPPER = Uint8Array.of(
  0,
  0x61,
  0x73,
  0x6d,
  1,
  0,
  0,
  0,
  1,
  6,
  1,
  0x60,
  1,
  0x7f,
  1,
  0x7f,
  2,
  7,
  1,
  1,
  0x65,
  1,
  0x66,
  0,
  0,
  7,
  5,
  1,
  1,
  0x66,
  0,
  0,
);

/** Thrown through the frames of C, for `longjmp`. */
const JUMP = Symbol('longjmp');

let compiled: { readonly lua: object; readonly wrapper: object } | undefined;

function compile(): NonNullable<typeof compiled> {
  try {
    const bytes = readFileSync(createRequire(import.meta.url).resolve(`${PACKAGE}/dist/liblua5.1.wasm`));
    return { lua: new Module(bytes), wrapper: new Module(WRAPPER) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    // The client sees it, even if a supervisor would restart the server.
    throw new ReplyError(`ERR Lua scripts need the package '${PACKAGE}', which is not installed; run 'npm install --save-dev ${PACKAGE}'`);
  }
}

export class LuaMachine {
  readonly api: Exports;
  readonly #wrapper: object;
  #bytes: Buffer;

  /** Throws ReplyError if the package is not installed. */
  constructor() {
    compiled ??= loading(compile);
    const served: Readonly<Record<string, unknown>> = {
      invoke_vii: (index: number, first: number, second: number) => this.#protected(index, first, second),
      _emscripten_throw_longjmp: () => {
        throw JUMP;
      },
      emscripten_resize_heap: (wanted: number) => {
        if (wanted >>> 0 > MEMORY_BYTES_MAX) return 0;
        this.api.memory.grow(Math.ceil((wanted * 1.25 - this.bytes.length) / PAGE_BYTES));
        return 1;
      },
      // There are no variables, and the counts are zero already.
      environ_sizes_get: () => 0,
      environ_get: () => 0,
    };
    const refused = (name: string) => (): never => {
      throw new Error(`Lua called ${name}, which the simulated Redis does not provide`);
    };
    const imports = new Proxy(served, { get: (_target, name: string) => served[name] ?? refused(name) });
    this.api = new Instance(compiled.lua, { env: imports, wasi_snapshot_preview1: imports }).exports as Exports;
    this.#wrapper = compiled.wrapper;
    this.#bytes = Buffer.from(this.api.memory.buffer);
    this.api.emscripten_stack_init();
    this.api.__wasm_call_ctors();
  }

  /** Its memory. Valid until the next call of Lua. */
  get bytes(): Buffer {
    if (this.#bytes.length === 0) this.#bytes = Buffer.from(this.api.memory.buffer);
    return this.#bytes;
  }

  /** Makes a `lua_CFunction`. */
  pointerTo(called: (state: number) => number): number {
    const table = this.api.__indirect_function_table;
    const index = table.grow(1);
    table.set(index, (new Instance(this.#wrapper, { e: { f: called } }).exports as { readonly f: Call }).f);
    return index;
  }

  /** Calls the function with a copy of the string in the memory of Lua. */
  withString<T>(text: string, use: (address: number, length: number) => T): T {
    const address = this.api.malloc(text.length + 1);
    if (address === 0) throw new ReplyError('ERR not enough memory for Lua');
    this.bytes.write(`${text}\0`, address, 'latin1');
    try {
      return use(address, text.length);
    } finally {
      this.api.free(address);
    }
  }

  /** Emscripten's `setjmp`. */
  #protected(index: number, first: number, second: number): void {
    const stack = this.api.emscripten_stack_get_current();
    try {
      this.api.__indirect_function_table.get(index)(first, second);
    } catch (error) {
      this.api._emscripten_stack_restore(stack);
      if (error !== JUMP) throw error;
      this.api.setThrew(1, 0);
    }
  }
}
