/** All that may excuse a late or failed step. `truth.ts` records when each was at work, and a check names those that it allows. */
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

const ALL: readonly Trouble[] = ['network', 'database', 'timers', 'disk', 'service', 'sandbox'];

/** The first match counts. Faults that only end or pause processes are no trouble here, since those have events of their own. */
const TROUBLES_OF_FAULTS: readonly (readonly [fault: RegExp, troubles: readonly Trouble[]])[] = [
  [/^clock\/timer-|^schedule\/(?:yield-storm|event-loop-stall|spurious-wakeup)|^resource\/cpu-starvation/, ['timers']],
  [/^resource\/fd-exhaustion/, ['network', 'disk']],
  [/^crash\/power-loss/, ['disk']],
  [/^(?:clock|schedule|crash|resource)\//, []],
  [/^cluster\/replication-lag|^database\//, ['database']],
  [/^service\/|^cluster\/(?:agent-busy|agent-not-found|loop-panic)/, ['service']],
  [/^(?:network|cluster)\//, ['network']],
  [/^disk\//, ['disk']],
  [/^sandbox\//, ['sandbox']],
];

/** A stream retransmits for 6 s after a loss, and what has waited for it takes its time too. */
const AFTERMATH_MICROS: Micros = 8 * SECOND;

const LATE_TIMERS_MICROS: Readonly<Record<string, Micros>> = {
  'clock/timer-late': 5 * SECOND,
  'resource/cpu-starvation': SECOND,
  'schedule/event-loop-stall': SECOND,
  'schedule/yield-storm': SECOND,
};
const HARMLESS_FAULT =
  /^(?:clock\/(?:skew|jump-|strobe|freeze|slew|leap-)|schedule\/(?:reverse|starve|burst)|service\/|cluster\/(?:agent-busy|agent-not-found|loop-panic))/;
const WALL_CLOCK_FAULT = /^clock\/(?:skew|jump-|strobe|freeze|slew|leap-|drift)/;
const HARMLESS_POINT = /^(?:kv\/short-page|wal\/)/;

export function causesOfFault(fault: string): Aftermaths {
  const [, troubles = ALL] = TROUBLES_OF_FAULTS.find(([pattern]) => pattern.test(fault)) ?? [];
  const causes = new Map<Cause, Micros>(troubles.map((trouble) => [trouble, AFTERMATH_MICROS])).set('fault', 0);
  if (!HARMLESS_FAULT.test(fault)) causes.set('slowing-fault', 0);
  if (WALL_CLOCK_FAULT.test(fault)) causes.set('wall-clock', 0);
  const lateMicros = LATE_TIMERS_MICROS[fault];
  return lateMicros === undefined ? causes : causes.set('late-timers', lateMicros);
}

/** For trouble that a scenario makes itself, which names its causes. Like those of faults, `fault` and `slowing-fault` end with it. */
export const causesOfTrouble = (causes: readonly string[]): Aftermaths =>
  new Map(causes.map((cause) => [cause as Cause, cause === 'fault' || cause === 'slowing-fault' ? 0 : AFTERMATH_MICROS]));

export const causesOfPoint = (site: string): readonly Cause[] =>
  HARMLESS_POINT.test(site) ? ['buggify', site as Cause] : ['buggify', 'buggify-delay', site as Cause];
