import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import counter from './counter.sim.js';

simTest(counter, { seeds: 100 });

test('200 seeds find the bug', () => {
  expect(stormWithBug('counter')).toContain('two clients added 1 each, but the counter is 1');
});
