// @module-tag full
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import orders from './orders.sim.js';

simTest(orders, { seeds: 20, timeout: 600_000 });

test('200 seeds find the bug', () => {
  expect(stormWithBug('orders')).toContain('the service counts');
});
