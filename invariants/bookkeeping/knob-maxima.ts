/** The highest values that any scenario draws for its time-outs and limits. Checkers assume them for knobs that a scenario does not draw. */
import type { Micros } from '../../src/core/ports.js';

const SECOND: Micros = 1_000_000;

export const KNOB_MAXIMA = {
  leaseMicros: 15 * SECOND,
  leaseRenewMicros: SECOND,
  leaseGraceMicros: SECOND,
  leaseSkewMicros: SECOND,
  heartbeatMicros: SECOND,
  heartbeatsMissedFailed: 5,
  forwardMicros: 5 * SECOND,
  storeMicros: 5 * SECOND,
  hops: 3,
  callsInFlight: 10,
  callDepth: 5,
} as const;
