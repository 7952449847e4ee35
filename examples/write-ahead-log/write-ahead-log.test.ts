// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import log from './write-ahead-log.sim.js';

simTest(log, { seeds: 100 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('write-ahead-log')).toContain('durability');
});
