// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import primaryBackup from './primary-backup.sim.js';

simTest(primaryBackup, { seeds: 100 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('primary-backup')).toContain('after the failover it is gone');
});
