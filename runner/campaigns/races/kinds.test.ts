import { expect, test } from 'vitest';
import { diagnose } from './kinds.js';

function kindOfBody(statuses: number[], ...writes: string[][]) {
  const experiment = { trial: { kind: 'concurrent' }, profiles: writes.map((sources) => ({ writes: new Set(sources) })) };
  const objection = { problem: 'body', outcome: { state: [], results: statuses.map((status) => ({ status })) }, expected: [] };
  return diagnose(experiment as never, objection as never, { rules: { journals: [] } } as never).kind;
}

test('a body that fits no serial order is named by who writes and who succeeds', () => {
  expect(kindOfBody([200, 200], [], ['links'])).toBe('inconsistent read');
  expect(kindOfBody([200, 200], ['links'], [])).toBe('visible intermediate state');
  expect(kindOfBody([200, 200], ['links'], ['links'])).toBe('overwritten value');
  expect(kindOfBody([404, 200], ['links'], ['links'])).toBe('different response');
});
