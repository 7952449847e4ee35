/** Reads the parts of a WebAssembly module that the edits need, and writes the module again with other function bodies. */
import { Reader, type Sections, sectionsOf, unsigned } from '../../../wire/wasm-sections.js';

const SECTION = { import: 2, function: 3, type: 1, global: 6, export: 7, element: 9, code: 10, data: 11 } as const;
const FUNCTION_KIND = 0;
const MEMORY_KIND = 2;
const GLOBAL_KIND = 3;

/** The instruction `i32.const`, for a value that is not negative. */
export function i32Const(value: number): number[] {
  const digits = (rest: number): number[] => (rest < 64 ? [rest] : [(rest & 127) | 128, ...digits(rest >>> 7)]);
  return [0x41, ...digits(value)];
}

/** Where the instructions of a function body begin, after its local variables. */
export function codeStart(body: Buffer): number {
  const reader = new Reader(body);
  reader.list(() => [reader.number(), reader.byte()]);
  return reader.at;
}

export interface FunctionBody {
  readonly parameters: number;
  bytes: Buffer;
}

export class WasmModule {
  /** Names of the imported functions. They have the first function indices. */
  readonly imports: readonly string[];
  /** The functions that follow them. Edits replace their `bytes`. */
  readonly bodies: readonly FunctionBody[];
  readonly #bytes: Buffer;
  readonly #sections: Sections;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#sections = sectionsOf(bytes);
    this.imports = this.#list(SECTION.import, importedFunction).filter((name) => name !== undefined);
    const parameters = this.#list(SECTION.type, (reader) => {
      reader.byte();
      const [taken] = [reader.block(), reader.block()];
      return taken.length;
    });
    const types = this.#list(SECTION.function, (reader) => reader.number());
    this.bodies = this.#list(SECTION.code, (reader) => reader.block()).map((body, nth) => ({
      parameters: parameters[types[nth] ?? -1] ?? 0,
      bytes: body,
    }));
  }

  /** The index of each exported function or global. */
  exports(): ReadonlyMap<string, number> {
    return new Map(this.#list(SECTION.export, (reader) => [String(reader.block()), (reader.byte(), reader.number())] as const));
  }

  /** The first value of each global. All must be integer constants. */
  globals(): readonly number[] {
    return this.#list(SECTION.global, (reader) => {
      reader.at += 2;
      return reader.constant();
    });
  }

  /** The function index in each slot of the table; -1 in empty slots. */
  table(): readonly number[] {
    const [slots = []] = this.#list(SECTION.element, (reader) => {
      reader.byte();
      return [...new Array<number>(reader.constant()).fill(-1), ...reader.list(() => reader.number())];
    });
    return slots;
  }

  /** The memory as the data segments fill it. */
  data(): Buffer {
    const segments = this.#list(SECTION.data, (reader) => ({ at: (reader.byte(), reader.constant()), bytes: reader.block() }));
    const memory = Buffer.alloc(segments.reduce((end, { at, bytes }) => Math.max(end, at + bytes.length), 0));
    for (const { at, bytes } of segments) bytes.copy(memory, at);
    return memory;
  }

  /** The module with the present bodies, each passed through `change`. */
  encode(change: (body: FunctionBody) => Uint8Array): Uint8Array<ArrayBuffer> {
    const code = this.#sections.get(SECTION.code);
    if (code === undefined) return new Uint8Array(this.#bytes);
    const parts: Uint8Array[] = [Uint8Array.from(unsigned(this.bodies.length))];
    for (const body of this.bodies) {
      const bytes = change(body);
      parts.push(Uint8Array.from(unsigned(bytes.length)), bytes);
    }
    const head = Uint8Array.of(SECTION.code, ...unsigned(parts.reduce((sum, { length }) => sum + length, 0)));
    return Buffer.concat([this.#bytes.subarray(0, code.start), head, ...parts, this.#bytes.subarray(code.end)]);
  }

  #list<T>(id: number, read: (reader: Reader) => T): T[] {
    const section = this.#sections.get(id);
    if (section === undefined) return [];
    const reader = new Reader(this.#bytes, section.content);
    return reader.list(() => read(reader));
  }
}

function importedFunction(reader: Reader): string | undefined {
  reader.block();
  const name = String(reader.block());
  const kind = reader.byte();
  if (kind === FUNCTION_KIND) {
    reader.number();
    return name;
  }
  if (kind === GLOBAL_KIND) {
    reader.at += 2;
    return undefined;
  }
  // A table has the type of its elements, and then limits as a memory has.
  if (kind !== MEMORY_KIND) reader.byte();
  const hasMaximum = (reader.number() & 1) === 1;
  reader.number();
  if (hasMaximum) reader.number();
  return undefined;
}
