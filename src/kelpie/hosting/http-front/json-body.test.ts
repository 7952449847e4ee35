import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { jsonBody } from './json-body.js';

const read = (text: string, type = 'application/json'): unknown => jsonBody(Buffer.from(text), type);

describe('the body of a request', () => {
  test.each([
    '9007199254740992',
    '1.0',
    '-0.0',
    '1E+2',
    '0.00100',
    '1000000000000000000000',
    '0.10000000000000001',
    '"9007199254740993"',
    '["\\\\", "\\":1e400"]',
    '{"a":{"a":1,"b":2},"b":[{"a":1},{"a":2}]}',
  ])('may be %s', (text) => expect(read(text)).toEqual(JSON.parse(text)));

  test.each([
    '-9007199254740993',
    '9007199254740993.0',
    '9.007199254740993e15',
    '1152921504606846976',
    '0.12345678901234567890',
    '1e400',
    '1e-400',
    '["\\\\", 9007199254740993]',
  ])('may not be %s', (text) => expect(() => read(text)).toThrow(/would become .*; send it as a string/));

  test('may not have a field twice, in any spelling', () => {
    expect(() => read('{"a":{"b":1},"\\u0061":2}')).toThrow(/twice/);
  });

  test('may declare another charset only when it is ASCII', () => {
    expect(read('"u"', 'application/json; charset=ISO-8859-1')).toBe('u');
    expect(read('"ü"', 'application/json; charset="UTF-8"')).toBe('ü');
    expect(() => read('"ü"', 'application/json; charset=ISO-8859-1')).toThrow(/charset ISO-8859-1/);
  });

  test('may be whatever JSON.stringify writes', () => {
    fc.assert(
      fc.property(fc.json(), (text) => {
        expect(read(text)).toEqual(JSON.parse(text));
      }),
    );
  });
});
