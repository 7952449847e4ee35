import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { placeOf } from './place.js';

const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-places-'));
afterAll(() => rmSync(directory, { recursive: true }));
let projects = 0;

/** Runs the code in a project of its own, and returns the place of each check that fails. */
async function placesIn(code: string): Promise<readonly (string | undefined)[]> {
  const project = join(directory, String(projects++));
  mkdirSync(project);
  writeFileSync(join(project, 'shop.cjs'), `module.exports = async (sim, a = 1, b = 2) => {\n${code}\n};`);
  const places: (string | undefined)[] = [];
  const program = createRequire(import.meta.url)(join(project, 'shop.cjs')) as (sim: object) => Promise<void>;
  await program({
    assert: (holds: boolean) => holds || places.push(placeOf(new Error('here'))?.id),
    generated: (message: string) => places.push(JSON.stringify({ ...placeOf(new Error('here'), message, true), lines: [] })),
    always: (_name: string, check: () => string) => places.push(placeOf(new Error('here'), check())?.id),
  }).catch((error: Error) => places.push(placeOf(error)?.id));
  expect(places).not.toContain(undefined);
  return places;
}

test.each([
  ['the path to a check', "const check = () => sim.generated('lost'); (() => check())(); check();", 1],
  ['the values in its message', "for (const key of ['x', 'y']) sim.generated(key + ' is lost');", 1],
  ['the message that a helper gets', "const check = (text) => sim.generated(text); check('lost'); check('twice');", 2],
])('after generated calls, %s gives this many places', async (_, code, count) => {
  expect(new Set(await placesIn(code)).size).toBe(count);
});

const HELPER = "async function check(n) { if (n > 1) await null; sim.assert(n < 0, 'wrong'); }";

// biome-ignore format: a table
test.each([
  ['moved lines', "sim.assert(a > 1, 'x');", "// größer 😀\r\n\r\nsim.assert(b > 1, 'y'); sim.assert(a > 1, 'x');"],
  ['a formatter', `${HELPER} await check(a, 'x')`, `${HELPER}\nawait check(\n  a, // first\n  "x",\n);`],
  ['another message', "sim.assert(a > 1, 'lost');", "sim.assert(a > 1, 'gone: ' + a);"],
  ['another message of an error', "if (a) throw new Error('lost');", "if (a) {\n throw new Error('gone');\n}"],
  ['another complaint', "sim.always('n', () => a > 1 || 'lost');", "sim.always('n', () => a > 1 || a + ' is gone');"],
  ['a helper that has awaited', `${HELPER} await check(a);`, `${HELPER} a = 2; await check(a);`],
  ['the same in a list', `${HELPER} await Promise.all([a].map(check));`, `${HELPER} a = 2; await Promise.all([a].map(check));`],
  ['an edit in a callback', "[1].forEach(() => sim.assert(!a, 'x'));", "[1].forEach(() => { b++; sim.assert(!a, 'x'); });"],
  ['a deeper recursion', "const f = (n) => n ? f(n - 1) : sim.assert(n, 'x'); f(a);", "a = 3; const f = (n) => n ? f(n - 1) : sim.assert(n, 'x'); f(a);"],
])('a place survives %s', async (_, before, after) => {
  const [place] = await placesIn(before);
  expect(await placesIn(after)).toEqual([place]);
});

// biome-ignore format: a table
test.each([
  ['two conditions in a line', "sim.assert(a > 5, 'x'); sim.assert(b > 5, 'x');"],
  ['two messages for one condition', "sim.assert(!a, 'x'); sim.assert(!a, 'y');"],
  ['two equal assertions', "sim.assert(!a, 'x'); sim.assert(!a, 'x');"],
  ['the callers of a helper', `${HELPER} await check(2); await check(3);`],
  ['equal callers', `${HELPER} await check(b); await check(b);`],
  ['callers that run at once', `${HELPER} await Promise.all([check(2), check(3)]);`],
  ['the complaints of one check', "for (const n of [0, 1]) sim.always('n', () => { if (n) return 'lost'; return 'twice'; });"],
])('tells apart %s', async (_, code) => {
  expect(new Set(await placesIn(code)).size).toBe(2);
});

test.each([
  ["sim.assert(false, 'views');", "sim.assert(false, 'payments');"],
  ["sim.assert(!a, 'x');", "sim.assert(!a, 'x'); a = 0; sim.assert(!a, 'x');"],
])('a new check does not inherit the place of %s', async (before, after) => {
  expect(await placesIn(after)).not.toEqual(await placesIn(before));
});

test('a stack without readable code of the user has no place', () => {
  expect(placeOf(new Error('ours'))).toBeUndefined();
  expect(placeOf({ stack: `Error\n    at work (${join(directory, 'missing.js')}:1:1)` })).toBeUndefined();
});
