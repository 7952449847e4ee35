/** The highest values that any scenario draws for its time-outs and limits. Checkers assume them for knobs that a scenario does not draw. */
import { SECOND } from '../../src/core/time.js';
import { limits } from '../../src/kelpie/tuning.js';

export const KNOB_MAXIMA = {
  leaseMicros: 15 * SECOND,
  leaseRenewMicros: SECOND,
  leaseGraceMicros: SECOND,
  leaseSkewMicros: SECOND,
  heartbeatMicros: SECOND,
  heartbeatsMissedFailed: 5,
  forwardMicros: 5 * SECOND,
  storeMicros: 5 * SECOND,
  hops: limits.HOPS_MAX,
  callsInFlight: limits.CALLS_IN_FLIGHT_MAX,
  callDepth: limits.CALL_DEPTH_MAX,
} as const;
