// @module-tag full
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import meter from './meter.sim.js';

simTest(meter, { seeds: 20 });

test('200 seeds find the bug', () => {
  expect(stormWithBug('meter')).toContain('the collector has');
});
