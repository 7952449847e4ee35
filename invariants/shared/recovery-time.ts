/** How long a call may take when no fault is active, by the timeouts of the run. */
import type { Knobs } from '../../src/core/invariant.js';
import type { Micros } from '../../src/core/ports.js';
import { limits } from '../../src/kelpie/tuning.js';
import { KNOB_MAXIMA } from './knob-maxima.js';

/** Bound for a run without faults: the claim of the actor and the commit of the call, each a transaction with all its retries. */
export const faultlessMicros = ({ storeMicros = KNOB_MAXIMA.storeMicros }: Knobs): Micros => 2 * storeMicros;

/**
 * Bound after healing, and after a lease expired without a fault. First dead members are marked failed, leases that are not renewed expire,
 * and calls to dead nodes are sent again. Then the bound for a run without faults applies.
 */
export function recoveryMicros(knobs: Knobs): Micros {
  const { leaseMicros, heartbeatMicros, heartbeatsMissedFailed, forwardMicros } = { ...KNOB_MAXIMA, ...knobs };
  return leaseMicros + heartbeatMicros * heartbeatsMissedFailed + limits.FORWARDS_MAX * forwardMicros + faultlessMicros(knobs);
}
