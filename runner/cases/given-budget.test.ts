import { expect, test } from 'vitest';
import { defineScenario, draw, faults } from '../entries/index.js';

const idle = (): Promise<void> => Promise.resolve();
const caseWith = (budget: unknown) =>
  draw(1, defineScenario({ id: 'one', serve: idle, client: idle, budget: budget as never }), { faults, profile: 'all' });

test('a budget gets the servers and the chaos phase of its run, and 0 for other limits', () => {
  const whole = { nodes: ['n1'], downMax: 1, lyingDisksMax: 0, clockSkewMicrosMax: 0, clockDriftPpmMax: 0 };
  expect(caseWith(() => ({ downMax: 1 }))).toEqual(caseWith((_: unknown, chaosMicros: number) => ({ ...whole, chaosMicros })));
});

test.each<[string, unknown]>([
  ['must be a function', { downMax: 1 }],
  ['must return an object', () => undefined],
  ['not be async', () => Promise.resolve({})],
  ['nodes must be an array', () => ({ nodes: 1 })],
  ['downMax must be a number from 0, not -1', () => ({ downMax: -1 })],
])('a wrong budget is rejected: %s', (message, budget) => {
  expect(() => caseWith(budget)).toThrow(message);
});
