/** One instance of PGlite's edited binary with its memory, files and libraries. It runs whatever process is loaded into it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Build } from '../binary/builds.js';
import type { Addresses } from '../binary/edits.js';
import { PAGE_BYTES } from '../binary/write-barrier.js';
import { editedBinary } from './edited-binary.js';
import { extensionFiles } from './extensions.js';
import { type EmscriptenFiles, Files, inherit, type OpenFiles } from './files.js';
import { type HeapImage, Heaps } from './heaps.js';
import { Libraries } from './libraries.js';
import { EMPTY_IMAGE, type Image } from './image.js';
import { LAYOUT, Memory } from './memory.js';
import { Region } from './region.js';
import { type CallContext, type System, takeOverImports } from './system-calls.js';
import { type CompiledModule, type Table, WASM_PAGE_BYTES, Wasm } from './web-assembly.js';

const ROOT = '/pglite';
export const DATA_DIRECTORY = `${ROOT}/data`;
const PROGRAM = `${ROOT}/bin/postgres`;
const LIBRARY_DIRECTORY = `${ROOT}/lib/postgresql`;
const ENVIRONMENT = {
  HOME: '/home/postgres',
  USER: 'postgres',
  LOGNAME: 'postgres',
  PGDATA: DATA_DIRECTORY,
  LANG: 'en_US.UTF-8',
  LC_COLLATE: 'en_US.UTF-8',
  LC_CTYPE: 'en_US.UTF-8',
  TZ: 'UTC',
  ICU_DATA: `${ROOT}/icu`,
};
const STACK_BYTES = 8 << 20;
const LOG_LINES_MAX = 10;

type Variable =
  | 'MyProcPid'
  | 'MyLatch'
  | 'InterruptPending'
  | 'pg_global_prng_state'
  | 'shmem_startup_hook'
  | 'ExecutorStart_hook'
  | 'post_parse_analyze_hook'
  | 'debug_query_string';

/** What is used of the exports of the binary. A variable is exported as its address. */
export interface PostgresExports extends Readonly<Record<Variable | '__heap_base', { readonly value: number }>> {
  readonly __indirect_function_table: Table;
  __errno_location(): number;
  emscripten_get_sbrk_ptr(): number;
  emscripten_stack_get_current(): number;
  _emscripten_stack_restore(pointer: number): void;
  emscripten_builtin_memalign(alignment: number, bytes: number): number;
  setThrew(threw: number, value: number): void;
  calloc(count: number, bytes: number): number;
  pgl_setPGliteActive(isActive: number): void;
  pgl_startPGlite(): void;
  pgl_set_rw_cbs(receive: number, send: number): void;
  pgl_set_popen_fn(popen: number): void;
  pgl_set_system_fn(system: number): void;
  pgl_pq_flush(): void;
  PostgresMainLoopOnce(): void;
  PostgresMainLongJmp(): void;
  ProcessInterrupts(): void;
  raw_parser(sql: number, mode: number): number;
  GetConfigOption(name: number, mayBeMissing: number, isRestricted: number): number;
  standard_ExecutorStart(query: number, flags: number): void;
  ResourceOwnerCreate(parent: number, name: number): number;
  fmgr_info(oid: number, info: number): void;
  FunctionCall1Coll(info: number, collation: number, argument: bigint): bigint;
}

/** What is used of Emscripten's `Module`. */
interface Runtime {
  readonly FS: EmscriptenFiles;
  readonly ENV: Record<string, string>;
  addFunction(callable: (...args: never[]) => unknown, signature?: string): number;
  callMain(args: string[]): number;
}

type Imports = Parameters<typeof takeOverImports>[0];

/** A process without a stack. */
export interface ProcessImage {
  readonly regions: readonly Image[];
  readonly heap: HeapImage;
  readonly open: OpenFiles;
}

export const fork = (image: ProcessImage): ProcessImage => ({ ...image, open: inherit(image.open) });

export class Machine implements CallContext {
  readonly memory = new Memory();
  readonly shared = new Region(this.memory, LAYOUT.shared, LAYOUT.heap);
  /** The last lines that PostgreSQL has logged. */
  readonly log: string[] = [];
  readonly system: System;
  readonly addresses: Addresses;
  // `start` sets the following before it returns the machine.
  exports!: PostgresExports;
  heaps!: Heaps;
  files!: Files;
  libraries!: Libraries;
  #runtime!: Runtime;
  #private: readonly Region[] = [];
  #stackTop = 0;

  private constructor(system: System, addresses: Addresses) {
    this.system = system;
    this.addresses = addresses;
  }

  static async start(build: Build, system: System): Promise<Machine> {
    const { code, addresses } = await editedBinary(build);
    const machine = new Machine(system, addresses);
    await machine.#instantiate(build, new Wasm.Module(code));
    return machine;
  }

  /** The running process as it is now. */
  save(): ProcessImage {
    return { regions: this.#private.map((region) => region.save()), heap: this.heaps.save(), open: this.files.open };
  }

  /** @param parent the image from which the process was forked. With it, the next `save` overwrites the image that is loaded. */
  load({ regions, heap, open }: ProcessImage, parent?: ProcessImage): void {
    for (const [nth, region] of this.#private.entries()) region.load(regions[nth] ?? EMPTY_IMAGE, parent?.regions[nth]);
    this.heaps.load(heap, parent?.heap);
    this.files.open = open;
  }

  /** The addresses of pages that have changed without passing the write barrier. For tests. */
  unnoticed(): number[] {
    return [...this.#private, this.shared, ...this.heaps.regions].flatMap((region) => region.unnoticed());
  }

  /** Empties the stack, except for this many bytes at its top. */
  resetStack(keptBytes: number): void {
    this.exports._emscripten_stack_restore(this.#stackTop - keptBytes);
  }

  main(args: readonly string[]): void {
    this.resetStack(0);
    this.#runtime.callMain([...args]);
  }

  /** Calls a function that the binary does not export. */
  call(name: keyof Addresses['functions'], ...args: readonly (number | bigint)[]): void {
    (this.exports.__indirect_function_table.get(this.addresses.functions[name]) as (...values: unknown[]) => void)(...args);
  }

  /** A C function pointer. The signature has a letter for the result and each parameter: `v` for void, `i` for an integer. */
  pointerTo(signature: string, callable: (...args: number[]) => unknown): number {
    return this.#runtime.addFunction(callable, signature);
  }

  setErrno(errno: number): void {
    this.memory.setWord(this.exports.__errno_location(), errno);
  }

  allocatePages(bytes: number): number {
    return this.exports.emscripten_builtin_memalign(WASM_PAGE_BYTES, bytes);
  }

  async #instantiate(build: Build, module: CompiledModule): Promise<void> {
    const { directory } = build;
    const { memory } = this;
    const glue = (await import(pathToFileURL(join(directory, 'pglite.js')).href)) as { default(options: object): Promise<Runtime> };
    let imports: Imports = {};
    const print = (line: string): void => void this.log.splice(0, this.log.push(line) - LOG_LINES_MAX);
    this.#runtime = await glue.default({
      thisProgram: PROGRAM,
      arguments: [],
      noExitRuntime: true,
      wasmMemory: memory.wasm,
      stdin: () => null,
      print,
      printErr: print,
      getPreloadedPackage: () => new Uint8Array(readFileSync(join(directory, 'pglite.data'))).buffer,
      preRun: [(runtime: Runtime) => void Object.assign(runtime.ENV, ENVIRONMENT)],
      instantiateWasm: (given: { readonly env: Imports }, done: (instance: object, module: CompiledModule) => void) => {
        imports = given.env;
        takeOverImports(imports, () => this);
        const instance = new Wasm.Instance(module, given);
        this.exports = instance.exports as unknown as PostgresExports;
        this.#layOut();
        done(instance, module);
        return {};
      },
    });
    this.#runtime.FS.chmod(PROGRAM, 0o555);
    this.files = new Files(this.#runtime.FS, (length) => this.system.randomBytes(length));
    this.files.add(ROOT, new Map([...extensionFiles(build)].filter(([path]) => !this.#runtime.FS.analyzePath(`${ROOT}/${path}`).exists)));
    this.libraries = this.#linker(imports);
    // Instantiation and Emscripten have written to these without the barrier.
    memory.touch(0, this.#stackTop - STACK_BYTES);
    memory.touch(LAYOUT.heap, this.heaps.end - LAYOUT.heap);
  }

  /** Moves the heap, which is still empty, above the other regions. */
  #layOut(): void {
    const { memory, exports } = this;
    const heapEnd = exports.emscripten_get_sbrk_ptr();
    this.#stackTop = exports.emscripten_stack_get_current();
    const staticsEnd = Math.ceil((this.#stackTop - STACK_BYTES) / PAGE_BYTES) * PAGE_BYTES;
    const isAsExpected = this.#stackTop === exports.__heap_base.value && memory.word(heapEnd) === this.#stackTop && heapEnd < staticsEnd;
    if (!isAsExpected || this.#stackTop > LAYOUT.libraries)
      throw new Error("PGlite's memory is not static data, a stack of 8 MB, and the heap");
    this.heaps = new Heaps(memory, heapEnd);
    this.#private = [new Region(memory, 0, staticsEnd), new Region(memory, LAYOUT.libraries, LAYOUT.dirtyMap)];
  }

  #linker(imports: Imports): Libraries {
    const { exports, files, memory } = this;
    const binaries = new Map(
      [...files.tree(LIBRARY_DIRECTORY)].flatMap(([name, bytes]) => (bytes && name.endsWith('.so') ? [[name, bytes]] : [])),
    );
    // The C library would read each into the heap of the process, where nothing uses it.
    for (const name of binaries.keys()) files.remove(`${LIBRARY_DIRECTORY}/${name}`);
    files.add(LIBRARY_DIRECTORY, new Map([...binaries.keys()].map((name) => [name, new Uint8Array(1)])));
    const table = exports.__indirect_function_table;
    const LongJump = classOfThrown(imports['_emscripten_throw_longjmp']);
    const invoker =
      (signature: string) =>
      (slot: unknown, ...args: unknown[]): unknown => {
        const stack = exports.emscripten_stack_get_current();
        try {
          return (table.get(slot as number) as (...values: unknown[]) => unknown)(...args);
        } catch (thrown) {
          exports._emscripten_stack_restore(stack);
          if (!(thrown instanceof LongJump)) throw thrown;
          exports.setThrew(1, 0);
          return signature.startsWith('j') ? 0n : 0;
        }
      };
    return new Libraries(
      {
        memory,
        table,
        invoker,
        symbol: (name) => Reflect.get(exports, name) ?? imports[name],
        slotOf: (callable) => this.#runtime.addFunction(callable, (callable as { sig?: string }).sig),
      },
      binaries,
    );
  }
}

function classOfThrown(throwing: (() => unknown) | undefined): abstract new () => object {
  try {
    throwing?.();
  } catch (thrown) {
    return (thrown as object).constructor as new () => object;
  }
  throw new Error("PGlite's longjmp does not throw");
}
