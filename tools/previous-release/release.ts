/** The release whose own tests must pass with today's package. After a release, name its commit here, and empty the differences. */
import type { Difference } from './verdict.js';

/** 0.5.0. */
export const COMMIT = '959c4da4';

/** What `.ci/run` has time for, without the tests that have the tag `full`. */
export const SAMPLE: readonly string[] = [
  'examples/counter/counter.test.ts',
  'examples/job-queue/job-queue.test.ts',
  'runner/cases/config.command.test.ts',
  'runner/cases/given-budget.test.ts',
  'runner/commands/check-history.command.test.ts',
];

export const DIFFERENCES: readonly Difference[] = [];
