import { describe, expect, test } from 'vitest';
import { seedAfter } from '../../cases/seed.js';
import { isSampled, type Plan, runAt, runsOf, spreadOf, usesSecondProcess, wholePosition } from './plan.js';
import { signatureOf } from '../../runs/signature.js';

const plan: Plan = { scenarios: ['a', 'b'], profile: 'swarm', bug: null, from: 10, seeds: 7, shard: { index: 1, of: 1 } };
const all = (one: Plan) => Array.from({ length: runsOf(one) }, (_, i) => runAt(one, i));

test('scenarios take turns, seeds count up', () => {
  expect(all({ ...plan, seeds: 2 })).toEqual([
    { scenario: 'a', seed: 10 },
    { scenario: 'b', seed: 10 },
    { scenario: 'a', seed: 11 },
    { scenario: 'b', seed: 11 },
  ]);
});

test.each([{}, { spread: [40, 40] }])('a sample has its share of each scenario: %j', (more) => {
  const both = { ...plan, seeds: 40, ...more };
  const sampled = all(both).filter((_, position) => isSampled(both, position, 20));
  expect(sampled.map(({ scenario }) => scenario)).toEqual(['a', 'b', 'a', 'b']);
});

test('the second process has the first five checks of each scenario, then one in five, and all if every run is checked', () => {
  const long = { ...plan, from: 0, seeds: 300 };
  const seedsThere = (oneIn: number) =>
    all(long)
      .filter(({ scenario }, position) => scenario === 'b' && isSampled(long, position, oneIn) && usesSecondProcess(long, position, oneIn))
      .map(({ seed }) => seed);
  expect(seedsThere(20)).toEqual([1, 21, 41, 61, 81, 101, 201]);
  expect(seedsThere(1)).toHaveLength(300);
});

test('runs are divided by weight, and every scenario gets one', () => {
  const weights = new Map([['b', 8]]);
  expect(spreadOf(103, ['a', 'b', 'c'], { weights })).toEqual([11, 81, 11]);
  expect(spreadOf(3, ['a', 'b', 'c'], { weights })).toEqual([1, 1, 1]);
  expect(spreadOf(10, ['a', 'b', 'c'], {})).toEqual([3, 4, 3]);
});

test('a scenario drops out of the turns after its last seed', () => {
  const runs = all({ ...plan, scenarios: ['a', 'b', 'c', 'd'], seeds: 4, spread: [2, 4, 1, 2] });
  expect(runs.map(({ scenario, seed }) => `${scenario}${seed}`).join(' ')).toBe('a10 b10 c10 d10 a11 b11 d11 b12 b13');
});

test('shards together have every run once', () => {
  const shards = [1, 2, 3].map((index) => all({ ...plan, shard: { index, of: 3 } }));
  expect(shards.map((shard) => shard.length)).toEqual([6, 4, 4]);
  const key = ({ scenario, seed }: { scenario: string; seed: unknown }) => `${scenario}${String(seed)}`;
  expect(shards.flat().map(key).sort()).toEqual(all(plan).map(key).sort());
});

describe('where seeds choose their scenarios', () => {
  const mixed = { ...plan, mix: [1, 3], seeds: 40 };

  test('each seed runs once, in the same scenario in every storm', () => {
    expect(all(mixed).map(({ seed }) => seed)).toEqual(Array.from({ length: 40 }, (_, nth) => 10 + nth));
    expect(all(mixed).filter(({ scenario }) => scenario === 'a').length).toBeCloseTo(10, -0.5);
    expect(all({ ...mixed, from: 20, seeds: 30 })).toEqual(all(mixed).slice(10));
  });

  test('each run of a shard has its place in the whole storm', () => {
    const shard = { ...mixed, shard: { index: 2, of: 3 } };
    expect(all(shard)).toHaveLength(13);
    expect(all(shard)).toEqual(all(shard).map((_, position) => runAt(mixed, wholePosition(shard, position))));
  });

  test('one run in twenty is checked for determinism', () => {
    expect(all(mixed).filter((_, position) => isSampled(mixed, position, 20))).toHaveLength(2);
  });
});

test('seeds after a commit count up in hexadecimal digits', () => {
  expect(seedAfter('00000000000000000000000000000000000000ff', 1)).toBe('0000000000000000000000000000000000000100');
  expect(seedAfter('f'.repeat(40), 1)).toBe('0'.repeat(40));
  expect(() => seedAfter(Number.MAX_SAFE_INTEGER, 1)).toThrow('has fewer than 1 seeds after it');
});

test('failures that differ only in numbers and ids have the same signature', () => {
  const seen = (text: string) =>
    signatureOf({
      verdict: 'violation',
      violations: [{ invariant: 'x', statement: '', promise: '', expected: '', seen: text, atMicros: 0, nodes: [], event: 0 }],
    });
  expect(seen('token 7 on n1, n2 of ledger:l1')).toBe('x: token # on # of ledger:#');
  expect(seen('token 12 on n3 of ledger:l9')).toBe(seen('token 7 on n1, n2 of ledger:l1'));
  expect(seen('no token')).toBe('x: no token');
  expect(signatureOf({ verdict: 'crash', violations: [], reason: 'n1 crashed: TypeError: no such account\n  at line 1' })).toBe(
    'crash: # crashed: TypeError: no such account',
  );
  expect(signatureOf({ verdict: 'unknown', violations: [] })).toBe('unknown');
  expect(seen('a'.repeat(1_000)).length).toBe(160);
});
