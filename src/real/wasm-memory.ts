/** Limits the memory of a WebAssembly module, so that it cannot use up the memory of the process. */
import { Reader, sectionsOf, unsigned } from '../wire/wasm-sections.js';

const PAGE_BYTES = 65_536;
const PAGES_MAX = 65_536;
const MEMORY_SECTION = 5;

/**
 * The module with its memory limited to this many megabytes. Throws RangeError when it starts with more, or when the bytes are not a module
 * with exactly one memory. Format: WebAssembly core specification, 5.5.8.
 */
export function withMemoryBound(wasm: Uint8Array, megabytes: number): Uint8Array {
  const bytes = Buffer.from(wasm.buffer, wasm.byteOffset, wasm.length);
  const section = sectionsOf(bytes).get(MEMORY_SECTION);
  if (section === undefined) throw new RangeError('the WebAssembly module has no memory section');
  const reader = new Reader(bytes, section.content);
  const count = reader.number();
  const flags = reader.byte();
  if (count !== 1 || flags > 1) throw new RangeError('the WebAssembly module must have exactly one memory that is not shared');
  const pagesMin = reader.number();
  const pagesMax = Math.min(PAGES_MAX, Math.floor((megabytes * 1_048_576) / PAGE_BYTES));
  if (pagesMin > pagesMax) {
    throw new RangeError(`the WebAssembly module starts with ${pagesMin * PAGE_BYTES} bytes of memory; raise the limit to at least that`);
  }
  const body = [1, 1, ...unsigned(pagesMin), ...unsigned(pagesMax)];
  const bounded = Uint8Array.of(MEMORY_SECTION, ...unsigned(body.length), ...body);
  return Buffer.concat([bytes.subarray(0, section.start), bounded, bytes.subarray(section.end)]);
}
