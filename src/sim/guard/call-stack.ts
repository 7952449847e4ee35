/** Remembers where the program is, for a report that may never be written. */

/** Enough for the callers of a helper, which may lie below frames of Node and of the simulator. */
const FRAMES_MAX = 50;

/** Its stack costs little until it is read. */
export function callStack(): Error {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const here = new Error('a check');
  Error.stackTraceLimit = limit;
  return here;
}
