import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { KelpieError } from './errors.js';
import { checkTextBytes, fromUtf8, toJsonText, utf8 } from './json.js';

function codeOf(act: () => unknown): string {
  try {
    act();
    return 'none';
  } catch (error) {
    return KelpieError.from(error).code;
  }
}

describe('texts', () => {
  test('are encoded like by TextEncoder, and decoded again', () => {
    const text = fc.string({ unit: fc.constantFrom('a', '\u0000', '\u007f', '\u0080', 'ü', '\u{1f600}'), maxLength: 260 });
    fc.assert(
      fc.property(text, (one) => {
        expect([...utf8(one)]).toEqual([...new TextEncoder().encode(one)]);
        expect(fromUtf8(utf8(one))).toBe(one);
      }),
    );
  });

  test('are measured in bytes', () => {
    expect(codeOf(() => checkTextBytes('a'.repeat(10), 10, 'x'))).toBe('none');
    expect(codeOf(() => checkTextBytes('a'.repeat(11), 10, 'x'))).toBe('too-large');
    expect(codeOf(() => checkTextBytes('ü'.repeat(5), 10, 'x'))).toBe('none');
    expect(codeOf(() => checkTextBytes('ü'.repeat(6), 10, 'x'))).toBe('too-large');
  });
});

test('values that JSON cannot hold are refused, and undefined becomes null', () => {
  expect(toJsonText(undefined, 'x')).toBe('null');
  expect(toJsonText({ a: [1, 'b', null] }, 'x')).toBe('{"a":[1,"b",null]}');
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const wrong of [() => 1, 1n, cycle, Symbol('s')]) expect(codeOf(() => toJsonText(wrong, 'x'))).toBe('invalid-argument');
});

test('what JSON would silently lose is refused with its place', () => {
  const parts = [
    [new Map([['a', 1]]), 'Map'],
    [new Set([1]), 'Set'],
    [Number.NaN, 'NaN'],
    [Infinity, 'Infinity'],
    [() => 1, 'function'],
    [new Uint8Array(2), 'Uint8Array'],
  ] as const;
  for (const [part, kind] of parts) {
    expect(() => toJsonText({ a: [{ b: 1 }, { c: part }] }, 'the state of cart:c1')).toThrow(
      `the state of cart:c1 must be plain JSON: the ${kind} in a[1].c would be lost`,
    );
  }
});

test('instances of classes, dates and absent fields are kept as JSON holds them', () => {
  class Cart {
    readonly items = [1];
    readonly at = new Date(0);
    readonly note = undefined;
  }
  expect(toJsonText(new Cart(), 'x')).toBe('{"items":[1],"at":"1970-01-01T00:00:00.000Z"}');
});
