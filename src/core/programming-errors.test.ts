import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import { projectWith } from '../node/loader/fixtures/projects.js';
import { placeOf } from '../node/places/place.js';
import { isProgrammingError } from './programming-errors.js';

function thrownBy(code: () => unknown): unknown {
  try {
    return code();
  } catch (error) {
    return error;
  }
}

test.each([
  'undefined.a',
  'null.a = 1',
  'const { a } = undefined',
  '({}).f()',
  'new (() => {})()',
  '[...1]',
  'const a = 1; a = 2',
  'Object.freeze({ a: 1 }).a = 2',
  'Object.freeze([]).push(1)',
  "'text'.a = 1",
  '({ get a() {} }).a = 1',
  "'a' in 1",
  '({}) instanceof 1',
  '(class {})()',
  'Object.keys(null)',
  '`${Symbol()}`',
  '1n + 1',
  'JSON.stringify(1n)',
  'const a = {}; a.a = a; JSON.stringify(a)',
  '[].reduce(String)',
  'Map.prototype.get.call({})',
  'missing',
])("the engine's error for %s is a programming error", (code) => {
  expect(
    isProgrammingError(
      thrownBy(() => runInThisContext(`'use strict'; { ${code} }`)),
      undefined,
    ),
  ).toBe(true);
});

test.each(["throw new TypeError('cents must be a number')", "new URL('no address')", "JSON.parse('{')", 'throw 1'])(
  'that of %s is none',
  (code) => {
    expect(
      isProgrammingError(
        thrownBy(() => runInThisContext(code)),
        undefined,
      ),
    ).toBe(false);
  },
);

test("an error with the engine's words is none if the user's code has written them", async () => {
  const source = `export function rejects() {\n  throw new TypeError('callback is not a function');\n}\nexport function calls(callback) {\n  callback();\n}`;
  const { rejects, calls } = await import(pathToFileURL(join(projectWith({ 'code.mjs': source }), 'code.mjs')).href);
  expect([rejects, calls].map((code) => isProgrammingError(thrownBy(code), placeOf))).toEqual([false, true]);
});
