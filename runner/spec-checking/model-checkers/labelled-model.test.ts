import { describe, expect, test } from 'vitest';
import { initAndNext, labelledModel } from './labelled-model.js';
import { parseConfig } from './tla-config.js';
import type { Model } from '../../../src/core/tla.js';

const model = (next: string, config = 'SPECIFICATION Spec\nCONSTANT Nodes = {"a", "b"}\nINVARIANT Inv\n'): Model => ({
  module: 'M',
  configName: 'M.cfg',
  config,
  source: `---- MODULE M ----\nVARIABLE x\nInit == x = 0\n${next}\n\nSpec == Init /\\ [][Next]_x\n====\n`,
});

const evaluate = (expression: string): Promise<string> => {
  const values: Readonly<Record<string, string>> = { Nodes: '{"a", "b"}', '{1, 2}': '{1, 2}', Empty: '{}', Seven: '7' };
  return Promise.resolve(values[expression] ?? expression);
};

const labels = async (next: string): Promise<readonly string[] | undefined> => {
  const labelled = await labelledModel(model(next), evaluate);
  return labelled === undefined ? undefined : [...labelled.actions.values()].map(({ label }) => label);
};

describe('the labelled Next', () => {
  test('has one definition for each action and choice of arguments', async () => {
    const next = 'Next ==\n    \\/ \\E n \\in Nodes : A(n)\n    \\/ \\E n \\in Nodes, k \\in {1, 2} : B(k, n)\n    \\/ C';
    expect(await labels(next)).toEqual(['A("a")', 'A("b")', 'B(1, "a")', 'B(2, "a")', 'B(1, "b")', 'B(2, "b")', 'C']);
  });

  test('is at the end, so that line numbers do not change', async () => {
    const before = model('Next ==\n    \\/ C');
    const labelled = await labelledModel(before, evaluate);
    const lines = before.source.split('\n').slice(0, -2);
    expect(labelled?.model.source.split('\n').slice(0, lines.length)).toEqual(lines);
    expect(labelled?.model.source).toMatch(/DstStep0 == TRUE \/\\ C\nDstNext ==\n {4}\\\/ DstStep0\n {4}\\\/ FALSE\n====\n$/);
    expect(labelled?.actions.get('DstStep0')).toEqual({ name: 'C', args: [], label: 'C' });
  });

  test('is used by the configuration', async () => {
    const labelled = await labelledModel(model('Next ==\n    \\/ C'), evaluate);
    expect(labelled?.model.config).toBe('INIT Init\nNEXT DstNext\nCONSTANTS\n    Nodes = {"a", "b"}\nINVARIANTS\n    Inv\n');
  });

  test('also works with INIT and NEXT in the configuration', async () => {
    const labelled = await labelledModel(model('Next ==\n    \\/ C', 'INIT Init\nNEXT Next\nCHECK_DEADLOCK FALSE\n'), evaluate);
    expect(labelled?.model.config).toBe('INIT Init\nNEXT DstNext\nCHECK_DEADLOCK FALSE\n');
  });

  test('may have several actions under one quantifier, and in one line', async () => {
    expect(await labels('Next == C \\/ D')).toEqual(['C', 'D']);
    expect(await labels('Next == \\/ \\E n \\in Nodes : A(n) \\/ B(n)\n        \\/ C')).toEqual([
      'A("a")',
      'A("b")',
      'B("a")',
      'B("b")',
      'C',
    ]);
    expect(await labels('Next == \\E n, m \\in Nodes : \\E k \\in {1, 2} : A(n, k)')).toHaveLength(8);
  });

  test('is found in a specification that is a list', async () => {
    const listed = model('Next ==\n    \\/ C');
    const source = listed.source.replace('Spec == Init /\\ [][Next]_x', 'Spec == /\\ Init /\\ [][Next]_x\n        /\\ WF_x(Next)');
    expect(source).not.toBe(listed.source);
    expect((await labelledModel({ ...listed, source }, evaluate))?.actions.size).toBe(1);
  });

  test('has no steps for an action over an empty set', async () => {
    expect(await labels('Next ==\n    \\/ \\E n \\in Empty : A(n)\n    \\/ C')).toEqual(['C']);
  });
});

describe('a Next that is not a list of actions is not changed', () => {
  test.each([
    ['an effect', "Next == x' = 1"],
    ['a conjunction', "Next ==\n    \\/ C /\\ x' = 1"],
    ['a set that depends on the state', 'Next ==\n    \\/ C\n    \\/ \\E n \\in x : A(n)'],
    ['a set that is the same in most states', 'Next == \\E n \\in Nodes \\ {x} : A(n)'],
    ['a variable behind definitions', 'Held == {x}\nFree(S) == S \\ Held\nNext == \\E n \\in Free(Nodes) : A(n)'],
    ['a set that is not constant', 'Next ==\n    \\/ \\E n \\in Nodes : \\E m \\in Nodes \\ {n} : A(n, m)'],
  ])('%s', async (_, next) => expect(await labels(next)).toBeUndefined());
});

test('a domain that is not a set and an unbound argument are reported', async () => {
  await expect(labels('Next ==\n    \\/ \\E n \\in Seven : A(n)')).rejects.toThrow('a quantifier needs a set, and Seven is 7');
  await expect(labels('Next ==\n    \\/ \\E n \\in Nodes : A(n, m)')).rejects.toThrow(
    'argument m of A is not a variable of its quantifier',
  );
});

test.each([
  'Spec == \\* the behaviours\n  Init /\\ [][Next]_x',
  'Spec ==\n  /\\ Init (* first *)\n  /\\ [][Next]_x',
  '  Spec == Init /\\ [] [ Next ]_x',
  '(*\nSpec == Old /\\ [][Older]_x\n*)\nSpec == Init /\\ [][Next]_x',
])('comments and spaces do not hide Init and Next in %j', (source) => {
  const { config } = model('');
  expect(initAndNext({ ...model(''), source }, parseConfig(config, 'M.cfg'))).toEqual({ init: 'Init', next: 'Next' });
});
