/** The memory of PostgreSQL. A process is an image of the private regions, and all processes see the same shared region. */
import { MARK_SHIFT } from '../binary/write-barrier.js';
import { PagePool } from './image.js';
import { WASM_PAGE_BYTES, Wasm } from './web-assembly.js';

const MB = 1 << 20;
/** Addresses. Static variables and then the stack lie below `libraries`. The heap grows up to `end`. */
export const LAYOUT = { libraries: 13 * MB, dirtyMap: 30 * MB, shared: 32 * MB, heap: 128 * MB, end: 2_048 * MB } as const;
const FIRST_HEAP_BYTES = 32 * MB;
const DIGIT_ZERO = 0x30;

export class Memory {
  readonly pool = new PagePool();
  readonly wasm = new Wasm.Memory({
    initial: (LAYOUT.heap + FIRST_HEAP_BYTES) / WASM_PAGE_BYTES,
    maximum: LAYOUT.end / WASM_PAGE_BYTES,
  });
  #bytes = Buffer.from(this.wasm.buffer);
  #words = new Int32Array(this.wasm.buffer);

  /** For reading. Who writes to it must call `touch`. */
  get bytes(): Buffer {
    // Growing the memory empties its views.
    if (this.#bytes.length === 0) this.#bytes = Buffer.from(this.wasm.buffer);
    return this.#bytes;
  }

  get words(): Int32Array {
    if (this.#words.length === 0) this.#words = new Int32Array(this.wasm.buffer);
    return this.#words;
  }

  /** Records a write that did not pass the barrier, because JavaScript did it. */
  touch(at: number, length: number): void {
    const { bytes } = this;
    for (let mark = at >>> MARK_SHIFT; mark <= (at + length) >>> MARK_SHIFT; mark++) bytes[LAYOUT.dirtyMap + mark] = 1;
  }

  write(at: number, data: ArrayLike<number>): void {
    this.bytes.set(data, at);
    this.touch(at, data.length);
  }

  copyOf(at: number, length: number): Buffer {
    return Buffer.from(this.bytes.subarray(at, at + length));
  }

  word(at: number): number {
    return this.bytes.readInt32LE(at);
  }

  setWord(at: number, value: number): void {
    this.bytes.writeInt32LE(value, at);
    this.touch(at, 4);
  }

  /** A string of digits. */
  decimal(at: number): number {
    const { bytes } = this;
    let number = 0;
    for (let next = at; bytes[next] !== 0; next++) number = 10 * number + (bytes[next] ?? 0) - DIGIT_ZERO;
    return number;
  }

  string(at: number): string {
    return this.bytes.toString('utf8', at, this.bytes.indexOf(0, at));
  }
}
