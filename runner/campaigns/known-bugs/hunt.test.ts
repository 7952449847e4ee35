import { expect, test } from 'vitest';
import { type Plan, runAt } from '../storm/plan.js';
import { positionsOf } from './hunt.js';

const plan: Plan = { scenarios: ['a', 'b', 'c'], profile: 'swarm', bug: null, from: 500, seeds: 40, shard: { index: 1, of: 1 } };
const upTo = (count: number): number[] => Array.from({ length: count }, (_, position) => position);

test('the search of a default storm tries each of its runs once, the likeliest scenarios first', () => {
  const mixed = { ...plan, mix: [1, 2, 5] };
  const positions = [...positionsOf(mixed, ['b', 'elsewhere', 'a', 'b'])];
  expect(positions.toSorted((a, b) => a - b)).toEqual(upTo(40));
  expect(positions.map((position) => runAt(mixed, position).scenario).join('')).toMatch(/^b+a+c+$/);
});

test('other storms keep their order', () => {
  expect([...positionsOf(plan, ['c'])]).toEqual(upTo(120));
});
