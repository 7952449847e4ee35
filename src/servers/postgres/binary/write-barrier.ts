/**
 * Makes WebAssembly code record which pages of memory it writes to, as a processor does for an operating system. To switch between processes then
 * costs time for the changed pages only.
 *
 * After each store, the code sets a byte in a map, the mark of a quarter of a page. It looks at the address before the store's small offset is added,
 * so a mark means "this quarter, or the first bytes of the next one".
 *
 * The code also finds that the memory has the size 0. Only `sbrk` reads that, and so it calls the host whenever the heap grows.
 */
import { Reader, unsigned } from '../../../wire/wasm-sections.js';
import { type FunctionBody, i32Const } from './wasm-module.js';

export const PAGE_BYTES = 4_096;
export const MARK_SHIFT = 10;
export const MARK_BYTES = 1 << MARK_SHIFT;
/** How far a store may reach into the quarter after its mark. Most offsets are smaller, and so few bytes are quick to compare. */
export const OVERHANG_BYTES = 64;
const STORE_BYTES_MAX = 8;
const SMALL_OFFSET_MAX = OVERHANG_BYTES - STORE_BYTES_MAX;

const [LOCAL_GET, LOCAL_SET, LOCAL_TEE, ADD, SUBTRACT, SHIFT_RIGHT, STORE_BYTE] = [0x20, 0x21, 0x22, 0x6a, 0x6b, 0x76, 0x3a];
const [BRANCH_TABLE, TYPED_SELECT, F32_CONST, F64_CONST, PREFIX] = [0x0e, 0x1c, 0x43, 0x44, 0xfc];
const FIRST_STORE = 0x36;
const LAST_STORE = 0x3e;
const MEMORY_SIZE = 0x3f;
/** Instructions after the prefix. Those below `MEMORY_INIT` convert numbers. */
const [MEMORY_INIT, MEMORY_COPY, MEMORY_FILL] = [8, 10, 11];
/** New local variables: three of type i32 (address, value, length), and a value of each of i64, f32 and f64. */
const NEW_LOCALS = [3, 0x7f, 1, 0x7e, 1, 0x7d, 1, 0x7c];
/** Which of them takes the value of each store instruction. */
const VALUE_LOCAL = [1, 3, 4, 5, 1, 1, 3, 3, 3];
/** No instruction grows by more than this factor. */
const GROWTH_MAX = 24;

/** How many LEB128 operands an instruction has; -1 for those that are unknown or handled separately. */
const OPERANDS = new Int8Array(256).fill(-1);
for (const plain of [0x00, 0x01, 0x05, 0x0b, 0x0f, 0x1a, 0x1b, 0xd1]) OPERANDS[plain] = 0;
for (const withOne of [0x02, 0x03, 0x04, 0x0c, 0x0d, 0x10, 0xd0, 0xd2]) OPERANDS[withOne] = 1;
OPERANDS.fill(0, 0x45, 0xc5).fill(1, 0x20, 0x27).fill(1, 0x40, 0x43).fill(2, 0x28, 0x36).fill(2, 0x11, 0x12);

let scratch = Buffer.alloc(0);

/**
 * The body with the barrier. Throws for an instruction that it does not know, since that might write.
 * @param map the address of the map, which has one byte for each quarter of a page.
 */
export function withWriteBarrier({ parameters, bytes }: FunctionBody, map: number): Uint8Array {
  if (scratch.length < (bytes.length + 2) * GROWTH_MAX) scratch = Buffer.allocUnsafeSlow((bytes.length + 2) * GROWTH_MAX);
  const out = scratch;
  let length = 0;
  const put = (code: readonly number[]): void => {
    for (const byte of code) out[length++] = byte;
  };
  const reader = new Reader(bytes);
  const groups = reader.list(() => [reader.number(), reader.byte()] as const);
  put([
    ...unsigned(groups.length + NEW_LOCALS.length / 2),
    ...groups.flatMap(([count, type]) => [...unsigned(count), type]),
    ...NEW_LOCALS,
  ]);
  const code = sequences(
    groups.reduce((sum, [count]) => sum + count, parameters),
    map,
  );

  let { at } = reader;
  let copied = at;
  const copyUpTo = (end: number): void => {
    while (copied < end) out[length++] = bytes[copied++] ?? 0;
  };
  while (at < bytes.length) {
    const start = at;
    const opcode = bytes[at++] ?? 0;
    let operands = OPERANDS[opcode] ?? -1;
    if (operands >= 0) {
      while (operands > 0) if ((bytes[at++] ?? 0) < 128) operands--;
      continue;
    }
    reader.at = at;
    if (opcode >= FIRST_STORE && opcode <= LAST_STORE) {
      reader.number();
      const offset = reader.number();
      copyUpTo(start);
      put(code.beforeStore[opcode - FIRST_STORE] ?? []);
      copyUpTo(reader.at);
      put(code.address);
      if (offset > SMALL_OFFSET_MAX) put([...i32Const(offset), ADD]);
      put(code.mark);
    } else if (opcode === MEMORY_SIZE) {
      reader.number();
      copyUpTo(start);
      put(i32Const(0));
      copied = reader.at;
    } else if (opcode === PREFIX) {
      const instruction = reader.number();
      if (instruction === MEMORY_COPY || instruction === MEMORY_FILL) {
        reader.at += instruction === MEMORY_COPY ? 2 : 1;
        copyUpTo(start);
        put(code.beforeRange);
        copyUpTo(reader.at);
        put(code.markRange);
      } else if (instruction >= MEMORY_INIT) throw new Error(`unknown WebAssembly instruction 0xfc ${instruction}`);
    } else if (opcode === BRANCH_TABLE) for (let targets = reader.number(); targets >= 0; targets--) reader.number();
    else if (opcode === TYPED_SELECT) reader.block();
    else if (opcode === F32_CONST) reader.at += 4;
    else if (opcode === F64_CONST) reader.at += 8;
    else throw new Error(`unknown WebAssembly instruction 0x${opcode.toString(16)}`);
    at = reader.at;
  }
  copyUpTo(at);
  return Buffer.from(out.subarray(0, length));
}

interface Sequences {
  /** Keeps the address of a store, and leaves the stack as it was. */
  readonly beforeStore: readonly (readonly number[])[];
  readonly address: readonly number[];
  /** Marks the quarter of the address on the stack. */
  readonly mark: readonly number[];
  readonly beforeRange: readonly number[];
  readonly markRange: readonly number[];
}

const known = new Map<string, Sequences>();

/** The code of the barrier for a function whose new local variables begin at `first`. */
function sequences(first: number, map: number): Sequences {
  const found = known.get(`${first} ${map}`);
  if (found !== undefined) return found;
  const local = (instruction: number, nth: number): number[] => [instruction, ...unsigned(first + nth)];
  const [address, size] = [local(LOCAL_GET, 0), local(LOCAL_GET, 2)];
  const toMark = [...i32Const(MARK_SHIFT), SHIFT_RIGHT];
  const keep = (value: number): number[] => [...local(LOCAL_SET, value), ...local(LOCAL_TEE, 0), ...local(LOCAL_GET, value)];
  const markCount = [...address, ...size, ADD, ...toMark, ...address, ...toMark, SUBTRACT, ...i32Const(1), ADD];
  const made = {
    beforeStore: VALUE_LOCAL.map(keep),
    address,
    mark: [...toMark, ...i32Const(1), STORE_BYTE, 0, ...unsigned(map)],
    beforeRange: [...local(LOCAL_SET, 2), ...keep(1), ...size],
    markRange: [...address, ...toMark, ...i32Const(map), ADD, ...i32Const(1), ...markCount, PREFIX, MEMORY_FILL, 0],
  };
  known.set(`${first} ${map}`, made);
  return made;
}
