// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import cache from './cache.sim.js';

simTest(cache, { seeds: 100 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('cache')).toContain('the cache still answers 1 after 2 was written');
});
