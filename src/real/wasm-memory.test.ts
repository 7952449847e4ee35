import { expect, test } from 'vitest';
import { withMemoryBound } from './wasm-memory.js';

/** The types of Node do not declare this global. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: { readonly [name: string]: unknown } };
};

/** (module (memory (export "m") 1) (func (export "grow") (param i32) (result i32) local.get 0 memory.grow)) */
const MODULE = Uint8Array.from([
  ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
  ...[1, 6, 1, 0x60, 1, 0x7f, 1, 0x7f],
  ...[3, 2, 1, 0],
  ...[5, 3, 1, 0, 1],
  ...[7, 12, 2, 1, 0x6d, 2, 0, 4, 0x67, 0x72, 0x6f, 0x77, 0, 0],
  ...[10, 8, 1, 6, 0, 0x20, 0, 0x40, 0, 0x0b],
]);

const PAGE = 65_536;

function growBy(wasm: Uint8Array, pages: number): number {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(wasm));
  return (exports.grow as (pages: number) => number)(pages);
}

test('memory grows up to the bound and not beyond', () => {
  const bounded = withMemoryBound(MODULE, 10);
  const most = (10 * 1_048_576) / PAGE;
  expect(growBy(MODULE, most)).toBe(1);
  expect(growBy(bounded, most - 1)).toBe(1);
  expect(growBy(bounded, most)).toBe(-1);
});

test('the initial memory may fill the bound, but not exceed it', () => {
  expect(growBy(withMemoryBound(MODULE, PAGE / 1_048_576), 1)).toBe(-1);
  expect(() => withMemoryBound(MODULE, (PAGE - 1) / 1_048_576)).toThrow('starts with 65536 bytes of memory');
});

test('bytes without a memory section are rejected', () => {
  expect(() => withMemoryBound(MODULE.subarray(0, 20), 10)).toThrow(RangeError);
  expect(() => withMemoryBound(Uint8Array.from([0, 0, 0, 0, 0, 0, 0, 0, 5]), 10)).toThrow(RangeError);
});
