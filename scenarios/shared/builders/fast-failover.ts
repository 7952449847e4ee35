/** The settings that docs/reference/kelpie-operations.md recommends for a failover within ten seconds. */
import { DEFAULT_CONFIG, type KelpieConfig } from '../../../src/kelpie/settings/config.js';
import { SECOND } from '../../../src/core/time.js';
import type { KelpieKnobs } from './kelpie-system.js';

export const FAST_FAILOVER = {
  leaseMicros: 5 * SECOND,
  leaseRenewMicros: SECOND,
  leaseGraceMicros: SECOND / 2,
  leaseSkewMicros: SECOND / 2,
  heartbeatMicros: SECOND / 2,
  forwardMicros: SECOND,
} satisfies Partial<KelpieConfig>;

const { heartbeatsMissedSuspect, heartbeatsMissedFailed, suspectMicros, storeMicros } = DEFAULT_CONFIG;

/** Every seed has exactly these settings, and the defaults of the others that decide about failover. */
export const FAST_FAILOVER_KNOBS: KelpieKnobs = Object.fromEntries(
  Object.entries({ heartbeatsMissedSuspect, heartbeatsMissedFailed, suspectMicros, storeMicros, ...FAST_FAILOVER }).map(([name, value]) => [
    name,
    { min: value, max: value, normal: value },
  ]),
);
