/** All that may excuse a late or failed step. `truth.ts` records when each was at work, and a check names those that it allows. */
import type { Disturbed, FaultImpact } from '../../src/core/fault-impact.js';
import type { Micros } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';

/** `timers`: they fire late or early. */
export type Trouble = 'network' | 'database' | 'timers' | 'disk' | 'service' | 'sandbox';

export type Cause =
  | Trouble
  // Any fault; one that may touch a message, transaction or monotonic clock of the runtime; one that delays processes without a pause.
  | 'fault'
  | 'slowing-fault'
  | 'late-timers'
  // A fault that moves a wall clock.
  | 'wall-clock'
  // Any buggify point; one that may cost time; a certain one.
  | 'buggify'
  | 'buggify-delay'
  | `${string}/${string}`
  | 'kill'
  | 'crash'
  | 'pause'
  // Any start of a process; one after its first; a request to stop; such a request while versions change.
  | 'start'
  | 'restart'
  | 'stop'
  | 'rollout'
  // The store refuses writes; so much of its reserve is taken that it may refuse reads and deletions too.
  | 'full-store'
  | 'full-reserve'
  | 'damaged-record'
  | 'malformed-message'
  // Every node that had registered has ended, or was asked to stop.
  | 'cluster-down'
  // A node has stopped without releasing an actor, whose lease must then run out as after a kill.
  | 'unreleased'
  | 'lease.expire-local'
  | 'lease.lost';

/** Before the first of these, only messages take time. A graceful restart is none of them. */
export const DISTURBANCES: readonly Cause[] = [
  'slowing-fault',
  'buggify-delay',
  'kill',
  'pause',
  'unreleased',
  'lease.expire-local',
  'lease.lost',
];

/** For how long each cause goes on after its source has ended. */
export type Aftermaths = ReadonlyMap<Cause, Micros>;

/** Processes that end or pause are no trouble here, since they have events of their own. */
const TROUBLES: readonly Trouble[] = ['network', 'database', 'timers', 'disk', 'service', 'sandbox'];

/** A stream retransmits for 6 s after a loss, and what has waited for it takes its time too. */
const AFTERMATH_MICROS: Micros = 8 * SECOND;

/** No message, transaction or timer of the runtime depends on these. */
const HARMLESS: readonly Disturbed[] = ['service', 'wall-clock'];
const HARMLESS_POINT = /^(?:kv\/short-page|wal\/)/;

export function causesOfFault({ disturbs, lateTimersMicros }: FaultImpact): Aftermaths {
  const troubles = TROUBLES.filter((trouble) => disturbs.includes(trouble));
  const causes = new Map<Cause, Micros>(troubles.map((trouble) => [trouble, AFTERMATH_MICROS])).set('fault', 0);
  if (disturbs.some((part) => !HARMLESS.includes(part))) causes.set('slowing-fault', 0);
  if (disturbs.includes('wall-clock')) causes.set('wall-clock', 0);
  return lateTimersMicros === undefined ? causes : causes.set('late-timers', lateTimersMicros);
}

/** For trouble that a scenario makes itself, which names its causes. Like those of faults, `fault` and `slowing-fault` end with it. */
export const causesOfTrouble = (causes: readonly string[]): Aftermaths =>
  new Map(causes.map((cause) => [cause as Cause, cause === 'fault' || cause === 'slowing-fault' ? 0 : AFTERMATH_MICROS]));

export const causesOfPoint = (site: string): readonly Cause[] =>
  HARMLESS_POINT.test(site) ? ['buggify', site as Cause] : ['buggify', 'buggify-delay', site as Cause];
