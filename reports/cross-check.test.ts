import { expect, test } from 'vitest';
import { crossCheckLines } from './cross-check.js';

test('a spec without a step is not counted, as in the overview', () => {
  const specs = [
    { module: 'Log', result: 'confirmed', steps: 215, hasValues: true },
    { module: 'Members', result: 'confirmed', steps: 0 },
  ] as const;
  expect(crossCheckLines({ version: '2.15', specs })).toEqual(['TLC 2.15 confirms 215 steps of 1 spec, with real values']);
});
