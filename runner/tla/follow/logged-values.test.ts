/** The state graph and TLC match logged values alike. */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { tlcPlace } from '../../fixtures/installed-tlc.js';
import { graphStepsOf } from '../conformance/graph-steps.js';
import { embeddedChecker } from '../model-checkers/embedded.js';
import { mappingOf } from '../spec-mapping.js';
import { lineOf } from './follow.js';
import { judgeAll } from './judge.js';

const $fn = (...pairs) => ({ $fn: pairs });

/** One item too many for `a` would take a search of all orders for ever. */
const manyRecords = (last) => [
  ...Array.from({ length: 9 }, (_, at) => [{ a: at + 1 }, { a: at + 1 }, { a: at + 1, b: 2 }]).flat(),
  ...[{ a: 10, b: 1 }, { a: 10 }, last],
];

/** A value of the spec, what matches it, and what does not. */
const EXAMPLES: [string, unknown[], unknown[]][] = [
  ['3', [3, '3'], [4, '03', 3.5, [3], {}, null, true]],
  ['-1', [-1, '-1'], [1]],
  ['"3"', ['3', 3], ['3 ', '"3"']],
  ['"1.5"', ['1.5', 1.5], [1, [1.5]]],
  ['TRUE', [true, 'TRUE'], [false, 'true', 1]],
  [String.raw`"a\n\tb"`, ['a\n\tb'], ['antb', String.raw`a\n\tb`]],
  ['"é $x"', ['é $x'], ['e $x', '日本']],
  ['None', ['None', null], ['null', 'ann', {}]],
  ['Leader', ['ann'], [null, 'ben']],
  ['<<1, 2>>', [[1, 2], { 2: 2 }, $fn([2, 2], [1, 1])], [[2, 1], [1], [1, 2, 3], {}, $fn([1, 1]), { 3: 1 }]],
  ['<<>>', [[], {}, $fn(), new Map()], [[1], { a: 1 }]],
  ['{1, 2}', [[2, 1], new Set([1, 2]), ['1', 2]], [[1], [1, 2, 3], [1, 2, 2], [], {}, new Set([1])]],
  ['1..2', [[1, 2]], [[1], '1']],
  ['{}', [[], new Set()], [[1], {}]],
  ['[a |-> 1, b |-> {2}]', [{ a: 1 }, { b: [2] }, $fn(['a', 1], ['b', [2]])], [{}, { a: 2 }, { c: 1 }, { b: [] }, [], $fn(['a', 1])]],
  [
    '[u \\in Users |-> 0]',
    [{ ben: 0 }, new Map(Object.entries({ ann: 0, ben: 0 }))],
    [new Map([['ann', 0]]), $fn(['ann', 0], ['ben', 0], ['cy', 0])],
  ],
  ['[n \\in {0, 5} |-> n]', [{ 5: 5 }, $fn([0, 0], [5, 5])], [[0, 5], $fn([5, 5])]],
  ['{[id |-> 1, to |-> None]}', [[{ id: 1 }], [{ to: null }]], [[{ id: 2 }], [{}]]],
  [
    '{[a |-> 1, b |-> 1], [a |-> 1, b |-> 2], [a |-> 2, b |-> 2]}',
    [
      [{ a: 1 }, { a: 1 }, { a: 2 }],
      [{ a: 1 }, { b: 2 }, { b: 1 }],
      [{ b: 1 }, { a: 1 }, { b: 2 }],
      [{ a: 2 }, { b: 2 }, { a: 1 }],
    ],
    [
      [{ a: 1 }, { a: 2 }],
      [{ a: 1 }, { a: 2 }, { a: 2 }],
      [{ b: 1 }, { b: 2 }, { b: 1 }],
      [{ a: 1 }, { a: 1 }, { a: 2 }, { a: 2 }],
    ],
  ],
  ['{[a |-> x, b |-> y] : x \\in 1..10, y \\in 1..3}', [manyRecords({ a: 10 })], [manyRecords({ a: 1 })]],
];
const names = EXAMPLES.map((_, at) => `v${at}`);
const SOURCE = `---- MODULE Values ----
EXTENDS Integers
CONSTANTS Users, None, Leader
VARIABLES ${names.join(', ')}
Init == ${EXAMPLES.map(([value], at) => `${names[at]} = ${value}`).join(' /\\ ')}
Stay == UNCHANGED <<${names.join(', ')}>>
Next == Stay
====`;

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-values-'));
afterAll(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'Values.tla'), SOURCE);
writeFileSync(join(folder, 'Values.cfg'), 'INIT Init\nNEXT Next\nCONSTANTS\nUsers = {ann, ben}\nNone = None\nLeader = ann\n');
const mapping = mappingOf('the test', { module: join(folder, 'Values.tla') });

const cases = EXAMPLES.flatMap(([value, matching, others], at) =>
  [...matching, ...others].map((logged, nth) => {
    const steps = [{ state: { [names[at]]: logged } }];
    return { steps, text: `${value} and ${lineOf(steps)}`, matches: nth < matching.length };
  }),
);
const wrongOnes = (results) => cases.filter(({ matches }, at) => results[at] !== matches).map(({ text }) => text);

test('in the state graph', async () => {
  const graph = await embeddedChecker.graph(mapping.model);
  expect(wrongOnes(cases.map(({ steps }) => graphStepsOf({ key: '', steps }, graph, mapping).still(graph.state(0))))).toEqual([]);
});

test.skipIf(tlcPlace === undefined)('in TLC', async () => {
  const runs = cases.map(({ steps }) => [{ module: 'Values', instances: [{ instance: 'it', lines: lineOf(steps) }], names: [] }]);
  const judged = await judgeAll(runs, [mapping], { explains: false });
  const verdicts = { undefined: true, rejected: false };
  expect(wrongOnes(judged.map(([{ objections }]) => verdicts[objections[0]?.kind]))).toEqual([]);
});
