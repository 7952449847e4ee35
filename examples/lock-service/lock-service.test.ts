// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import locks from './lock-service.sim.js';

simTest(locks, { seeds: 100 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('lock-service')).toContain('single-activation');
});
