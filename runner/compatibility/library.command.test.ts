/** Programs written against the library of 0fd875a run today, and print at least what they printed then. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { copyOf, node } from './fixtures/command.js';

const copy = copyOf('0fd875a');
const folder = join(copy, 'library');
afterAll(() => rmSync(copy, { recursive: true }));

function printed(program: string): string {
  const { code, stdout, stderr } = node(folder, [program]);
  expect(code, stderr).toBe(0);
  return stdout;
}

test('the example of the README prints what the page said', () => {
  expect(printed('readme-example.mjs')).toBe('seed 15: no-lost-update, expected at least 3, seen 2\n');
});

test.each([
  ['exports', 'every value is exported'],
  ['ports', 'a program finds the whole platform'],
  ['simulation', 'cases are drawn and simulated with every option'],
  ['case', 'a case that was written down is understood'],
  ['faults', 'faults are defined, drawn and disabled'],
  ['seams', 'every answer of a fault is understood'],
  ['world', 'a fault can do everything to the world, and the trace has every event'],
])('%s: %s', (name) => {
  const then: unknown = JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));
  expect(JSON.parse(printed(`${name}.mjs`))).toMatchObject(then as object);
});
