/** Tests `spec check` of the built command with modules of a user. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { jarOf } from '../fixtures/jar.js';
import { bin } from '../fixtures/built.js';
import { tlcPlace } from '../fixtures/installed-tlc.js';

const COUNTER = `---- MODULE Counter ----
EXTENDS Naturals
VARIABLE x
Init == x = 0
Up == x < 3 /\\ x' = x + 1
Reset == x = 3 /\\ x' = 1
Next == Up \\/ Reset
Spec == Init /\\ [][Next]_x /\\ WF_x(Next)
Small == x < 2
Done == <>(x = 5)
Rising == [][x' > x]_x
Begun == x = 1 /\\ [][TRUE]_x
====
`;
/** Its state space is infinite without the constraint, and it uses another module. */
const TICKETS = `---- MODULE Tickets ----
EXTENDS Naturals, TLC, Names
VARIABLES last, held
Init == last = 0 /\\ held = {}
Take(n) == n \\notin held /\\ last' = last + 1 /\\ held' = held \\cup {n}
Return(n) == n \\in held /\\ held' = held \\ {n} /\\ UNCHANGED last
Next == \\E n \\in Names : Take(n) \\/ Return(n)
Few == last < 3
Alike == Permutations(Names)
Free == held # Names
====
`;

const DOUBLES = '---- MODULE Doubles ----\nEXTENDS Naturals\nDouble(n) == 2 * n\n====\n';
/** A class file of a Java release that does not exist. */
const FUTURE_CLASS = Buffer.from('cafebabe0000ffff0000', 'hex');
/** `public class Same { public static Value Same(Value v) { return v; } }`, compiled for Java 8. */
const SAME_CLASS = Buffer.from(
  'yv66vgAAADQACwoAAgADBwAEDAAFAAYBABBqYXZhL2xhbmcvT2JqZWN0AQAGPGluaXQ+AQADKClWBwAIAQAEU2FtZQEABENvZGUBADAoTHRsYzIvdmFsdWUvaW1wbC9WYWx1ZTspTHRsYzIvdmFsdWUvaW1wbC9WYWx1ZTsAIQAHAAIAAAAAAAIAAQAFAAYAAQAJAAAAEQABAAEAAAAFKrcAAbEAAAAAAAkACAAKAAEACQAAAA4AAQABAAAAAiqwAAAAAAAA',
  'base64',
);

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-spec-own-'));
  mkdirSync(join(folder, 'library'));
  const files = {
    'library/Doubles.tla': DOUBLES,
    'doubles.jar': jarOf({ 'Doubles.tla': DOUBLES }),
    'newer.jar': jarOf({ 'tlc2/overrides/TLCOverrides.class': FUTURE_CLASS, 'Doubles.tla': DOUBLES }),
    'Uses.tla': "---- MODULE Uses ----\nEXTENDS Doubles\nVARIABLE x\nInit == x = 1\nNext == x' = Double(x) % 7\n====\n",
    'same.jar': jarOf({ 'Same.class': SAME_CLASS, 'Same.tla': '---- MODULE Same ----\nSame(n) == 0\n====\n' }),
    'Both.tla': "---- MODULE Both ----\nEXTENDS Doubles, Same\nVARIABLE x\nInit == x = 1\nNext == x' = Same(Double(x) % 7)\n====\n",
    'Asserts.tla':
      '---- MODULE Asserts ----\nEXTENDS TLC\nVARIABLE x\nInit == x = 1\nNext == Assert(x = 2, "wrong") /\\ UNCHANGED x\n====\n',
    'Random.tla': "---- MODULE Random ----\nEXTENDS TLC\nVARIABLE x\nInit == x = RandomElement({1})\nNext == x' = x\n====\n",
    'Deep.tla': "---- MODULE Deep ----\nEXTENDS Naturals\nVARIABLE x\nInit == x = 1\nNext == x' = x + 1\n====\n",
    'Rising.cfg': 'SPECIFICATION Spec\nPROPERTY Rising\n',
    'Begun.cfg': 'SPECIFICATION Spec\nPROPERTY Begun\n',
    'Plain.cfg': 'INIT Init\nNEXT Next\n',
    'Uses.cfg': 'INIT Init\nNEXT Next\nALIAS Init\n',
    'Counter.tla': COUNTER,
    'Counter.cfg': 'SPECIFICATION Spec\nINVARIANT Small\n',
    'Whole.cfg': 'SPECIFICATION Spec\n',
    'Done.cfg': 'SPECIFICATION Spec\nPROPERTY Done\n',
    'Tickets.tla': TICKETS,
    'Names.tla': '---- MODULE Names ----\nCONSTANT Names\n====\n',
    'Tickets.cfg': 'INIT Init\nNEXT Next\nCONSTANT Names = {a, b}\nINVARIANT Free\nCONSTRAINT Few\nSYMMETRY Alike\n',
    'Typo.cfg': 'SPECIFICATION Spec\nINVARIANT Smal\n',
    'Stuck.cfg': 'INIT Init\nNEXT Up\n',
    'Replaced.cfg': 'SPECIFICATION Spec\nCONSTANT Small <- Init\nINVARIANT Small\n',
    'Other.tla': COUNTER,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
});
afterAll(() => rmSync(folder, { recursive: true }));

function check(...args: readonly string[]): { readonly code: number | null; readonly stdout: string; readonly stderr: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, 'spec', 'check', ...args], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

test('a violation is printed as its states, with what changed', () => {
  const { code, stdout, stderr } = check('Counter.tla');
  expect({ code, stderr }).toEqual({ code: 1, stderr: '' });
  expect(stdout).toMatch(/^ ✗ Counter +embedded violated Small /m);
  expect(stdout).toContain('    1 initial state\n        x = 0\n    2 Up\n        x = 1\n    3 Up\n        x = 2\n');
});

test('--config names another configuration, and --json has the states', { tags: 'full' }, () => {
  expect(check('Counter.tla', '--config', 'Whole.cfg')).toMatchObject({ code: 0, stderr: '' });
  const { results } = JSON.parse(check('./Counter.tla', '--json').stdout) as { readonly results: readonly object[] };
  expect(results).toMatchObject([
    {
      module: 'Counter',
      counterexample: {
        states: [
          { action: null, state: { x: 0 }, changed: ['x'] },
          { action: 'Up', state: { x: 1 }, changed: ['x'] },
          { action: 'Up', state: { x: 2 }, changed: ['x'] },
        ],
        backTo: null,
      },
    },
  ]);
});

test.each([
  [['Counter.tla', 'wal'], /a module of your own is checked alone; leave out wal/],
  [['None.tla'], /'None\.tla' cannot be read as a TLA\+ module/],
  [['Names.tla'], /'Names\.cfg' cannot be read as a configuration; name it with --config/],
  [['Other.tla'], /'Other\.tla' has the module Counter, and TLC needs equal names/],
  [['Uses.tla', '--library', 'none'], /--library 'none' cannot be read: ENOENT/],
  [['Uses.tla', '--library', 'Uses.cfg'], /--library 'Uses\.cfg' cannot be read: invalid zip data; name a directory or a jar/],
  [['wal', '--library', 'library'], /--library needs a module of your own/],
  [['wal', '--config', 'Whole.cfg'], /--config needs a module of your own/],
])('%s is wrong usage', { tags: 'full' }, (args, message) => {
  const { code, stdout, stderr } = check(...args);
  expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
  expect(stderr).toMatch(message);
  expect(stderr).not.toMatch(/^ +at /m);
});

test.each([
  [['--config', 'Stuck.cfg'], 1, /no step is possible in the last state; CHECK_DEADLOCK FALSE/],
  [['--config', 'Typo.cfg'], 2, /Smal\b/],
  [['--config', 'Replaced.cfg'], 1, /embedded violated Small/],
  [['--timeout', '1ms'], 3, /did not finish/],
])('%s has the exit code %d', { tags: 'full' }, (args, code, message) => {
  expect(check('Counter.tla', ...args)).toMatchObject({ code, stdout: expect.stringMatching(message) });
});

test('a failed Assert is not blamed on the engine', { tags: 'full' }, () => {
  const { code, stdout } = check('Asserts.tla', '--config', 'Plain.cfg', '--engine', 'embedded');
  expect(code).toBe(2);
  expect(stdout).toContain('Asserts.tla:5:9: the assertion Assert(x = 2, "wrong") fails');
  expect(stdout).not.toContain('--engine tlc');
});

test('a search without an end leaves the verdict open', { tags: 'full' }, () => {
  expect(check('Deep.tla', '--config', 'Plain.cfg', '--timeout', '1s')).toMatchObject({
    code: 3,
    stdout: expect.stringMatching(/embedded error/),
  });
});

test('what the embedded engine lacks is refused by name, with the remedy', () => {
  const { code, stdout } = check('Random.tla', '--config', 'Plain.cfg', '--engine', 'embedded');
  expect(code).toBe(2);
  expect(stdout).toMatch(/Random.tla:4:13: the embedded model checker lacks RandomElement\n +--engine tlc checks the module with TLC/);
});

describe.skipIf(tlcPlace === undefined)('with TLC', () => {
  test('TLC gets what the embedded engine refuses', { tags: 'full' }, () => {
    const { code, stdout } = check('Random.tla', '--config', 'Plain.cfg');
    expect(code).toBe(0);
    expect(stdout).toMatch(/^ ✓ Plain +tlc +holds /m);
  });

  test('modules beside it, a constraint and symmetry are given to both engines, and the jar may have a relative path', {
    tags: 'full',
  }, () => {
    copyFileSync(tlcPlace?.jar ?? '', join(folder, 'tlc.jar'));
    const { code, stdout } = check('Tickets.tla', '--engine', 'both', '--tlc-jar', 'tlc.jar');
    expect(code).toBe(1);
    expect(stdout).toMatch(/^ ✗ Tickets +tlc +violated Free /m);
    expect(stdout.match(/3 Take\(b\)\n +held = \{a, b\}\n +last = 2\n/g)).toHaveLength(2);
    expect(stdout).not.toContain('disagree');
  });

  test.each(['library', 'doubles.jar', 'newer.jar'])('modules are found in the library %s', { tags: 'full' }, (path) => {
    expect(check('--library', path, 'Uses.tla')).toMatchObject({ code: 0, stdout: expect.stringMatching(/^ ✓ Uses +tlc +holds +3 /m) });
  });

  test('a jar keeps its Java classes when those of another one do not fit', { tags: 'full' }, () => {
    const { stdout } = check('Both.tla', '--config', 'Plain.cfg', '--library', 'same.jar', '--library', 'newer.jar');
    expect(stdout).toMatch(/^ ✓ Plain +tlc +holds +3 /m);
  });

  test.each([
    ['Rising', /violated Rising [^]*5 Reset\n +x = 1\n/],
    ['Begun', /violated [^]*1 initial state\n +x = 0\n/],
  ])('the safety property %s is violated, with its states', { tags: 'full' }, (name, states) => {
    expect(check('Counter.tla', '--config', `${name}.cfg`)).toMatchObject({ code: 1, stdout: expect.stringMatching(states) });
  });

  test('a missing module is named, with a remedy', { tags: 'full' }, () => {
    expect(check('Uses.tla')).toMatchObject({ code: 2, stdout: expect.stringMatching(/uses the module Doubles.*--library/) });
  });

  test('a violated temporal property is printed with the states that repeat', { tags: 'full' }, () => {
    const { code, stdout } = check('Counter.tla', '--config', 'Done.cfg', '--engine', 'tlc');
    expect(code).toBe(1);
    expect(stdout).toMatch(/^ ✗ Done +tlc +liveness .* a temporal property does not hold$/m);
    expect(stdout).toMatch(/4 Up\n +x = 3\n +and back to state 2 by Reset, again and again\n/);
  });
});
