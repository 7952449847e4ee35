import { describe, expect, test } from 'vitest';
import { SYNTAX, SYNTAX_MODEL } from '../../../fixtures/tla-syntax.js';
import { embeddedChecker } from '../embedded.js';
import type { ModelChecker } from '../model-checker.js';
import { parenthesize } from './parenthesize.js';
import { TlaSyntaxError } from './tokens.js';
import { tlc } from '../../../fixtures/installed-tlc.js';
import type { Model } from '../../../../src/core/tla.js';

const TIMEOUT_MS = 60_000;

/** A guard of an action is a list, with `=>` in its column. A decision is possible after a refusal, if the refusing node has died. */
const COMMIT: Model = {
  module: 'Commit',
  source: `---- MODULE Commit ----
CONSTANT Nodes
VARIABLES alive, vote, done, over
vars == <<alive, vote, done, over>>
Init == alive = [n \\in Nodes |-> TRUE] /\\ vote = [n \\in Nodes |-> "yes"] /\\ done = FALSE /\\ over = FALSE
Crash(n) == alive' = [alive EXCEPT ![n] = FALSE] /\\ UNCHANGED <<vote, done, over>>
Refuse(n) == vote' = [vote EXCEPT ![n] = "no"] /\\ UNCHANGED <<alive, done, over>>
MayCommit ==
    \\A n \\in Nodes :
        /\\ alive[n]
        /\\ ~done
        => vote[n] = "yes"
Decide == ~done /\\ MayCommit /\\ done' = TRUE /\\ over' = (over \\/ \\E n \\in Nodes : vote[n] = "no") /\\ UNCHANGED <<alive, vote>>
Next ==
    \\/ \\E n \\in Nodes : Crash(n)
    \\/ \\E n \\in Nodes : Refuse(n)
    \\/ Decide

Spec == Init /\\ [][Next]_vars
Agreed == ~over
====
`,
  configName: 'Commit.cfg',
  config: 'SPECIFICATION Spec\nCONSTANT Nodes = {"a", "b"}\nINVARIANT Agreed\nCHECK_DEADLOCK FALSE\n',
};

const engines: readonly ModelChecker[] = [embeddedChecker, ...(tlc === undefined ? [] : [tlc])];

describe.each(engines)('$name', (checker) => {
  test('gives every expression its value', { tags: 'slow', timeout: TIMEOUT_MS }, async () => {
    const graph = await checker.graph(SYNTAX_MODEL);
    const values = graph.states[0]?.['values'] as readonly unknown[];
    expect(SYNTAX.map(([expression], at) => [expression, values[at]])).toEqual(SYNTAX);
  });

  test('reads a list before => as the condition', { tags: 'slow', timeout: TIMEOUT_MS }, async () => {
    expect(await checker.check(COMMIT)).toMatchObject({ verdict: 'violated', invariant: 'Agreed', depth: 4 });
  });
});

describe('integers in the embedded engine', () => {
  const check = (next: string, invariant: string) =>
    embeddedChecker.check({
      module: 'M',
      source: `---- MODULE M ----\nEXTENDS Integers\nVARIABLE x\nASSUME 3 \\in Nat \\ {0}\nUnused == SUBSET Nat\nInit == x = 0\nNext == ${next}\nI == ${invariant}\n====\n`,
      configName: 'M.cfg',
      config: 'INIT Init\nNEXT Next\nINVARIANT I\n',
    });

  test('a ring can count down', async () => {
    expect(await check("x' = (x - 1) % 200", 'x \\in Nat')).toMatchObject({ verdict: 'holds', distinctStates: 200 });
  });

  test.each([
    ["x' = x", '[a |-> 1000] \\in [a : Nat]'],
    ["x' = x", '1000 \\notin {n \\in Nat : n > 5}'],
    ["\\E n \\in Nat : x' = n", 'x < 1000'],
    ["x' \\in Nat", 'x < 1000'],
    ["x' = x \\/ (1000 \\in Nat \\ {1} /\\ x' = 1)", 'x = 0'],
  ])('an infinite set is refused in %s with %s', async (next, invariant) => {
    await expect(check(next, invariant)).rejects.toThrow("knows the infinite set Nat only in 'x \\in Nat'");
  });
});

const bodyOf = (expression: string): string =>
  parenthesize(`---- MODULE M ----\nA == ${expression}\n====\n`).text.split('\n').slice(1, -2).join('\n');

test('writes out what layout and precedence imply, in the same lines', () => {
  expect(bodyOf('a \\/ b => ~c /\\ d')).toBe('A == (a \\/ b) => ((~c) /\\ d)');
  expect(bodyOf('\n  /\\ a \\* why\n  /\\ \\E n \\in S : P(n)\n  => b')).toBe(
    'A == \n  (   a       \n  /\\ (\\E n \\in S : P(n)))\n  => b',
  );
  expect(bodyOf('Init /\\ [][Next]_vars /\\ WF_vars(Next)')).toBe('A == Init /\\ [][Next]_vars /\\ WF_vars(Next)');
  // The engine reads only a name as a subscript.
  expect(bodyOf('Init /\\ [][Next]_<<x, y>> /\\ WF_<< x >>(Next)')).toBe('A == Init /\\ [][Next]_x        /\\ WF_x      (Next)');
});

test('converts positions back to those of the source', () => {
  const source = '---- MODULE M ----\nA ==\n  /\\ a \\/ b\n  /\\ c => d\n  => here\n====\n';
  const { text, originalOffset } = parenthesize(source);
  for (const word of ['MODULE', 'a ', 'c ', 'here', '====']) expect(originalOffset(text.indexOf(word))).toBe(source.indexOf(word));
});

test.each([
  ['a /\\ b \\/ c', '\\/', "'/\\' and '\\/' need parentheses between them"],
  ['a = b = c', '= c', "'=' and '=' need parentheses between them"],
  ['a \\X b \\X c', '\\X c', 'product of three sets'],
  ['a + => b', '=> b', 'expected an expression'],
  ['a $$ b', '$$', 'expected the next definition'],
  ['label :: a', '::', 'TLA+ that only TLC reads'],
  ['(a', '====', "found '===='"],
  ['IF a THEN b', '====', "expected 'ELSE'"],
  ['a (* b', '(* b', 'this comment has no end'],
])('refuses %s', (expression, at, message) => {
  const source = `---- MODULE M ----\nA == ${expression}\n====\n`;
  const refusal = (): unknown => {
    try {
      return parenthesize(source).text;
    } catch (error) {
      return error;
    }
  };
  const error = refusal();
  expect(error).toBeInstanceOf(TlaSyntaxError);
  expect((error as TlaSyntaxError).message).toContain(message);
  expect((error as TlaSyntaxError).offset).toBe(source.lastIndexOf(at));
});
