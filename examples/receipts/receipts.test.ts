// @module-tag full
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import receipts from './receipts.sim.js';

simTest(receipts, { seeds: 10, timeout: 600_000 });

test('200 seeds find the bug', () => {
  expect(stormWithBug('receipts')).toContain('receipts are stored');
});
