/** What is used of the global `WebAssembly`. TypeScript has its types only in the library of the DOM. */

export type Exports = Readonly<Record<string, unknown>>;

export interface Table {
  get(slot: number): unknown;
  /** Returns the previous length. */
  grow(slots: number): number;
}

export interface Global {
  value: number;
}

export interface CompiledModule {
  readonly [Symbol.toStringTag]: 'WebAssembly.Module';
}

interface Api {
  readonly Module: {
    new (bytes: Uint8Array): CompiledModule;
    imports(module: CompiledModule): readonly { readonly module: string; readonly name: string }[];
    customSections(module: CompiledModule, name: string): readonly ArrayBuffer[];
  };
  readonly Instance: new (module: CompiledModule, imports: object) => { readonly exports: Exports };
  /** Sizes are in pages of `WASM_PAGE_BYTES`. */
  readonly Memory: new (sizes: {
    readonly initial: number;
    readonly maximum: number;
  }) => { readonly buffer: ArrayBuffer };
  readonly Global: new (type: { readonly value: 'i32'; readonly mutable: boolean }) => Global;
}

export const Wasm = Reflect.get(globalThis, 'WebAssembly') as Api;
export const WASM_PAGE_BYTES = 65_536;
