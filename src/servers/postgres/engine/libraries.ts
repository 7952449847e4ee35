/**
 * `dlopen` for many processes. Emscripten's loader puts a library on the heap of one process and remembers that in JavaScript. Here a library is
 * instantiated once, at an address that is the same for all, and each process that opens it gets fresh static data there.
 *
 * The format is that of https://github.com/WebAssembly/tool-conventions/blob/main/DynamicLinking.md.
 */
import { posix } from 'node:path';
import { Reader } from '../../../wire/wasm-sections.js';
import { WasmModule } from '../binary/wasm-module.js';
import { PAGE_BYTES, withWriteBarrier } from '../binary/write-barrier.js';
import { LAYOUT, type Memory } from './memory.js';
import { type CompiledModule, type Exports, type Global, type Table, Wasm } from './web-assembly.js';

type Callable = (...args: unknown[]) => unknown;

/** The main module, as far as libraries link to it. */
export interface MainModule {
  readonly memory: Memory;
  readonly table: Table;
  /** What it exports or imports under this name. */
  symbol(name: string): unknown;
  /** The slot of a function in the table. Adds the function if necessary. */
  slotOf(callable: Callable): number;
  /** A function like Emscripten's `invoke_vii`, which calls a slot and catches `longjmp`. */
  invoker(signature: string): Callable;
}

interface Library {
  readonly base: number;
  /** Its static data before any of its code has run. */
  readonly data: Uint8Array;
  readonly exports: Exports;
  /** The value of a pointer to the symbol; 0 if there is none. */
  addressOf(name: string): number;
}

const MEMORY_INFO = 1;

function sizesOf(module: CompiledModule): { readonly dataBytes: number; readonly slots: number } {
  const reader = new Reader(Buffer.from(Wasm.Module.customSections(module, 'dylink.0')[0] ?? new ArrayBuffer(0)));
  while (reader.byte() !== MEMORY_INFO) reader.block();
  const info = new Reader(reader.block());
  const [dataBytes, , slots] = [info.number(), info.number(), info.number()];
  return { dataBytes, slots };
}

export class Libraries {
  readonly #main: MainModule;
  readonly #binaries: ReadonlyMap<string, Uint8Array>;
  readonly #loaded = new Map<string, Library>();
  #next: number = LAYOUT.libraries;

  /** @param binaries by file name. */
  constructor(main: MainModule, binaries: ReadonlyMap<string, Uint8Array>) {
    this.#main = main;
    this.#binaries = binaries;
  }

  /** Loads it into the running process. False if there is no such library. */
  open(path: string): boolean {
    const name = posix.basename(path);
    const binary = this.#binaries.get(name);
    if (binary === undefined) return false;
    const library = this.#loaded.get(name) ?? this.#instantiate(name, binary);
    this.#loaded.set(name, library);
    this.#main.memory.write(library.base, library.data);
    (library.exports['__wasm_call_ctors'] as Callable | undefined)?.();
    return true;
  }

  /** `dlsym`. */
  addressOf(path: string, symbol: string): number {
    return this.#loaded.get(posix.basename(path))?.addressOf(symbol) ?? 0;
  }

  #instantiate(name: string, binary: Uint8Array): Library {
    const main = this.#main;
    const module = new Wasm.Module(new WasmModule(Buffer.from(binary)).encode((body) => withWriteBarrier(body, LAYOUT.dirtyMap)));
    const { dataBytes, slots } = sizesOf(module);
    const base = this.#next;
    this.#next += Math.ceil(dataBytes / PAGE_BYTES) * PAGE_BYTES;
    if (this.#next > LAYOUT.dirtyMap) throw new Error(`postgres() has no address space left for the library ${name}`);
    const firstSlot = main.table.grow(slots);

    let own: Exports = {};
    const slotOf = new Map<unknown, number>();
    const pointerTo = (value: unknown, offset: number): number => {
      if (typeof value === 'function') return slotOf.get(value) ?? main.slotOf(value as Callable);
      return value instanceof Wasm.Global ? value.value + offset : 0;
    };
    const imported = (symbol: string): unknown => {
      if (symbol === '__memory_base') return base;
      if (symbol === '__table_base') return firstSlot;
      if (symbol === 'memory') return main.memory.wasm;
      if (symbol.startsWith('invoke_')) return main.invoker(symbol.slice('invoke_'.length));
      return (
        main.symbol(symbol) ??
        ((...args: unknown[]): unknown => {
          if (typeof own[symbol] !== 'function') throw new Error(`the library ${name} needs ${symbol}, which PGlite does not have`);
          return (own[symbol] as Callable)(...args);
        })
      );
    };
    const imports: Record<string, Record<string, unknown>> = {};
    const pointers: (readonly [string, Global])[] = [];
    for (const { module: from, name: symbol } of Wasm.Module.imports(module)) {
      const pointer = from.startsWith('GOT.') ? new Wasm.Global({ value: 'i32', mutable: true }) : undefined;
      if (pointer !== undefined) pointers.push([symbol, pointer]);
      imports[from] ??= {};
      imports[from][symbol] = pointer ?? imported(symbol);
    }
    own = new Wasm.Instance(module, imports).exports;
    for (let slot = firstSlot; slot < firstSlot + slots; slot++) slotOf.set(main.table.get(slot), slot);
    const addressOf = (symbol: string): number => pointerTo(own[symbol], base);
    for (const [symbol, pointer] of pointers) pointer.value = symbol in own ? addressOf(symbol) : pointerTo(main.symbol(symbol), 0);
    (own['__wasm_apply_data_relocs'] as Callable | undefined)?.();
    return { base, data: main.memory.copyOf(base, dataBytes), exports: own, addressOf };
  }
}
