/** Runs before each test file that shares its process. The modules of worker threads turn stack traces off when a test imports them. */
import { afterAll } from 'vitest';

const { stackTraceLimit } = Error;
afterAll(() => {
  Error.stackTraceLimit = stackTraceLimit;
});
