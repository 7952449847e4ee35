// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import bookings from './bookings.sim.js';

simTest(bookings, { seeds: 8, timeout: 600_000 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('bookings')).toContain('confirmations and');
});
