import { transformSync } from 'esbuild';
import { describe, expect, test } from 'vitest';
import { instrument } from './instrument.js';
import { inDrawnOrder } from './mutant.js';
import { probeFunctions } from './probes.js';

const SOURCE = `const AT_LOAD = 1 + 1;
function grade(a: number, b: number, emitter?: any): string {
  emitter?.assert(a >= 0, 'a is a count');
  if (a < b && b !== 3) return \`less by \${b - a}\`;
  try {
    return a === AT_LOAD ? 'two' : [a].map((one) => one * b).join();
  } catch {
    return 'never';
  }
}
`;
const INPUTS = [0, 1, 2, 3].flatMap((a) => [0, 1, 2, 3].map((b) => [a, b]));

function load(source, globals = {}) {
  const { code } = transformSync(source, { loader: 'ts' });
  // oxlint-disable-next-line no-implied-eval -- the test runs what it has instrumented
  return new Function(...Object.keys(globals), `${code}; return grade;`)(...Object.values(globals));
}
const results = (grade) => INPUTS.map((input) => grade(...input));
const made = await instrument('src/grade.ts', SOURCE, 6);

function hitsOf(inputs) {
  const hits = new Uint32Array(made.nextCounter);
  const grade = load(made.probed, probeFunctions(hits));
  for (const input of inputs) grade(...input);
  return hits;
}

describe('an instrumented file', () => {
  test('has no mutants of assertions, of wording, or of code that runs at load', () => {
    expect([...new Set(made.mutants.map(({ line }) => line))].sort((a, b) => a - b)).toEqual([2, 4, 5, 6, 7]);
    expect(made.mutants.map(({ original }) => original)).not.toContain('b - a');
  });

  test('computes the same with probes, and leaves the counters of other files alone', () => {
    expect(results(load(made.probed, probeFunctions(new Uint32Array(made.nextCounter))))).toEqual(results(load(SOURCE)));
    expect([...hitsOf(INPUTS).slice(0, 6)]).toEqual([0, 0, 0, 0, 0, 0]);
  });

  test('shows the branches that a run has not reached', () => {
    const hits = hitsOf([[2, 0]]);
    const unreached = made.branches.filter(({ counter }) => hits[counter] === 0).map(({ line, kind }) => `${line} ${kind}`);
    expect(unreached.sort()).toEqual(['4 true', '6 false', '7 catch']);
  });

  test('computes with each switch what the source does with that change', () => {
    const switched = made.switched(new Map(made.mutants.map(({ id }, nth) => [id, nth])));
    expect(results(load(switched, { __isOn: () => false }))).toEqual(results(load(SOURCE)));
    for (const [nth, { start, end, replacement }] of made.mutants.entries()) {
      const changed = SOURCE.slice(0, start) + replacement + SOURCE.slice(end);
      expect(results(load(switched, { __isOn: (one) => one === nth })), changed).toEqual(results(load(changed)));
    }
  });

  test('counts every run in which a mutant changes the result', () => {
    const original = load(SOURCE);
    const hits = new Map(INPUTS.map((input) => [input, hitsOf([input])]));
    const missed = made.mutants.flatMap(({ start, end, replacement, differs }) => {
      const grade = load(SOURCE.slice(0, start) + replacement + SOURCE.slice(end));
      const changed = INPUTS.filter((input) => grade(...input) !== original(...input));
      return changed.filter((input) => differs.every((counter) => hits.get(input)[counter] === 0)).map((input) => [replacement, input]);
    });
    expect(missed).toEqual([]);
  });

  test('counts for a moved bound only the runs with equal operands', () => {
    const { differs } = made.mutants.find(({ replacement }) => replacement === '(a <= b)');
    expect(INPUTS.filter((input) => differs.some((counter) => hitsOf([input])[counter] > 0))).toEqual(INPUTS.filter(([a, b]) => a === b));
  });
});

test('mutants have distinct keys, which outlast changes of other lines, and a draw depends on its seed', async () => {
  const keys = (mutants) => mutants.map(({ key }) => key);
  const moved = await instrument('src/grade.ts', `// A new line.\n${SOURCE}`, 0);
  expect(new Set(keys(made.mutants)).size).toBe(made.mutants.length);
  expect(keys(inDrawnOrder(moved.mutants.toReversed(), 1))).toEqual(keys(inDrawnOrder(made.mutants, 1)));
  expect(keys(inDrawnOrder(made.mutants, 2))).not.toEqual(keys(inDrawnOrder(made.mutants, 1)));
});

test('a mutant that removes a call has a probe around that call', async () => {
  const { probed, mutants, nextCounter } = await instrument('src/grade.ts', 'function grade(a: number[]) { a.push(1); a.pop(); }', 0);
  const hits = new Uint32Array(nextCounter);
  load(probed, probeFunctions(hits))([]);
  const removal = mutants.find(({ original }) => original === 'a.push(1);');
  expect(removal.differs.some((counter) => hits[counter] > 0)).toBe(true);
});
