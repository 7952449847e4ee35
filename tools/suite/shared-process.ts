/** Runs before each test file that shares its process, and restores what the file would otherwise leave to the next. */
import { afterAll, vi } from 'vitest';

const { stackTraceLimit } = Error;
afterAll(() => {
  // The modules of worker threads turn stack traces off when a test imports them.
  Error.stackTraceLimit = stackTraceLimit;
  vi.unstubAllEnvs();
});
