// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import jobQueue from './job-queue.sim.js';

simTest(jobQueue, { seeds: 50 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('job-queue')).toContain('no acknowledged job is lost');
});
