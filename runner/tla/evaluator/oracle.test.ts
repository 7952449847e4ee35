/** The evaluator and TLC get the same generated expressions and specs, and must find the same values, states, verdicts and errors. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { isFull } from '../../../src/fixtures/effort.js';
import { EXPRESSION_CONSTANTS, EXPRESSION_HEAD, generatedExpressions, generatedSpec } from '../../fixtures/generated-tla.js';
import { tlc, tlcPlace } from '../../fixtures/installed-tlc.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { DEFAULT_BOUNDS } from '../model-checkers/model-checker.js';
import { tlcOutput } from '../model-checkers/tlc.js';
import { pairsOf } from './collections.js';
import { NO_BINDINGS } from './machine.js';
import { Program } from './program.js';
import { checkModel } from './search.js';
import { LEVEL } from './terms.js';
import { Atom, FunctionValue, SetValue, textOf } from './values.js';

const seeds = (count) => Array.from({ length: count }, (_, seed) => seed);

const modelOf = (lines) => ({
  module: 'M',
  source: ['---- MODULE M ----', EXPRESSION_HEAD, ...lines, '====\n'].join('\n'),
  configName: 'M.cfg',
  config: EXPRESSION_CONSTANTS,
});

/** It has no new name, which would change the order of strings. */
function literalOf(value) {
  if (value instanceof SetValue) return `{${value.items.map(literalOf).join(', ')}}`;
  if (value instanceof FunctionValue)
    return `(${['<<>>', ...pairsOf(value).map((pair) => pair.map(literalOf).join(' :> '))].join(' @@ ')})`;
  if (value instanceof Atom && value.kind === 'model') return `(CHOOSE one \\in Nodes \\cup {None} : ToString(one) = "${value.text}")`;
  return `(${textOf(value)})`;
}

/** The kind of an error, as the result of a check. */
function kindOf(error) {
  if (error instanceof ModelCheckError) return `${error.code} error`;
  throw error;
}

function valueOf(program, name) {
  try {
    return program.evaluating(() => literalOf(program.expressions.value(program.formula(name, LEVEL.constant))(NO_BINDINGS)));
  } catch (error) {
    expect(kindOf(error)).toBe('evaluation error');
    return undefined;
  }
}

/** A path to a cycle need not be a shortest one, and TLC counts no states if a first state is wrong. */
function summaryOf({ verdict, distinctStates, depth }) {
  if (verdict === 'liveness') return verdict;
  return verdict === 'violated' && depth === 1 ? 'violated at first' : `${verdict}, ${distinctStates} states, depth ${depth}`;
}

describe.skipIf(tlc === undefined)('the evaluator agrees with TLC on', () => {
  test.each(seeds(isFull ? 10 : 1))('the values and errors of 600 expressions, seed %i', async (seed) => {
    const expressions = generatedExpressions(seed, 600);
    const definitions = expressions.map((expression, at) => `E${at} == ${expression}`);
    const program = new Program(modelOf(definitions));
    const values = expressions.map((_, at) => valueOf(program, `E${at}`));
    // At its start, TLC evaluates each constant definition, and ignores its errors. So one start is enough, and an error prints nothing.
    const prints = values.map((value, at) => `P${at} == PrintT(<<${at}, Cardinality({E${at}, ${value ?? `E${at}`}})>>)`);
    const { loose } = await tlcOutput(tlcPlace, modelOf([...definitions, ...prints]), {});
    const sizes = new Map([...loose.matchAll(/^<<(\d+), (\d)>>$/gm)].map(([, at, size]) => [Number(at), size]));
    const differing = expressions.flatMap((expression, at) => {
      const ofTlc = { 1: values[at] ?? 'a value', 2: 'another value' }[sizes.get(at)];
      return ofTlc === values[at] ? [] : `${expression} is ${values[at] ?? 'an error'}, and in TLC ${ofTlc ?? 'an error'}`;
    });
    expect(differing).toEqual([]);
    expect(sizes.size).toBeGreaterThan(300);
    expect(sizes.size).toBeLessThan(580);
  });

  test.each(seeds(isFull ? 100 : 6))('the verdict and the states of a spec, seed %i', async (seed) => {
    const model = generatedSpec(seed);
    const own = await Promise.try(checkModel, model, { bounds: DEFAULT_BOUNDS, traceless: false }).then(summaryOf, kindOf);
    expect(own, `${model.source}${model.config}`).toBe(await tlc.check(model, { traceless: true }).then(summaryOf, kindOf));
  });
});
