/** Which crash points a run has, and which faults each of them gets. */
import { EFFECT_OF_ACTION, faultBefore, type StepAction, type StepFault } from '../../../faults/step-actions.js';
import { allowsEffect } from '../../../src/core/effect-limits.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import type { CrashBehaviour } from '../../../src/core/seams.js';
import type { StepAddress } from '../../../src/core/steps.js';
import { SECOND } from '../../../src/core/time.js';
import type { SeenStep, Unsynced } from './crash-points.js';

/** A supervisor restarts the process before any peer has given up. */
export const AT_ONCE_MICROS: Micros = 1_000;
/** Shorter timers pace a program, and are no timeouts. */
const TIMEOUT_MICROS_MIN: Micros = 10_000;
/** Heartbeats make a longer outage too slow to simulate at every step. */
const TIMEOUT_MICROS_MAX: Micros = 600 * SECOND;
/** For deadlines that are no timers, such as a lease that is compared with the clock. */
const LONGEST_MICROS_MIN: Micros = 40 * SECOND;
/** An outage lasts this much longer than its timeout, so that others have time to react. */
const OUTLASTS = 1.5;

/** Outages that end between the timeouts of a program, and one that outlasts them all. Shortest first. */
export function outagesOf(timeouts: readonly Micros[]): readonly Micros[] {
  const own = timeouts.filter((micros) => micros >= TIMEOUT_MICROS_MIN && micros <= TIMEOUT_MICROS_MAX);
  const outages = own.map((micros, at) => Math.ceil(Math.min(micros * OUTLASTS, (micros + (own[at + 1] ?? Infinity)) / 2)));
  return (outages.at(-1) ?? 0) >= LONGEST_MICROS_MIN ? outages : [...outages, LONGEST_MICROS_MIN];
}

/** A host that is down restarts at once, or after every timeout. */
export function faultsOf(actions: readonly StepAction[], outages: readonly Micros[]): readonly StepFault[] {
  const restarts = [AT_ONCE_MICROS, ...outages.slice(-1)];
  return actions.flatMap((action) =>
    (action === 'kill' || action === 'power-loss' ? restarts : outages).map((durationMicros) => ({ action, durationMicros })),
  );
}

/** The outcomes of a power loss that can differ from losing everything that is unsynced. */
export function otherDiskOutcomes({ writes, names }: Unsynced): readonly CrashBehaviour[] {
  const matters: readonly (readonly [CrashBehaviour, boolean])[] = [
    ['keep', writes + names > 0],
    ['tear', writes > 0],
    ['reorder', writes > 1],
    ['lose-names', names > 0 && writes + names > 1],
    ['mixed', writes + names > 1],
  ];
  return matters.filter(([, does]) => does).map(([disk]) => disk);
}

/** At most `max` items: the first, the last, the second, and then ever finer halves. */
export function spread<T>(items: readonly T[], max: number): readonly T[] {
  const last = items.length - 1;
  const indexes = new Set([0, last, 1].filter((index) => index >= 0 && index <= last));
  for (let parts = 2; indexes.size < Math.min(max, items.length); parts *= 2) {
    for (let part = 1; part < parts; part += 2) indexes.add(Math.floor((last * part) / parts));
  }
  return [...indexes].slice(0, max).map((index) => items[index] as T); // all are from 0 to `last`
}

/** Every step comes once before any comes again, so that a sweep that ends early has been everywhere. */
export const crashPointsOf = (steps: readonly SeenStep[], occurrencesMax: number): readonly StepAddress[] =>
  steps
    .flatMap(({ host, step, occurrences }) =>
      spread(occurrences, occurrencesMax).map((occurrence, rank) => ({ rank, point: { host, step, occurrence } })),
    )
    .sort((a, b) => a.rank - b.rank)
    .map(({ point }) => point);

/** A fault that is added to a case. */
export interface Placement {
  readonly run: Case;
  readonly point: StepAddress;
  readonly fault: StepFault;
}

/** Whether the effects that the case allows on the host include that of the action. */
export const allowsAction = ({ effectLimits }: Case, action: StepAction, host: NodeId): boolean =>
  allowsEffect(effectLimits, EFFECT_OF_ACTION[action], [host]);

export const isAllowed = ({ run, point, fault }: Placement): boolean => allowsAction(run, fault.action, point.host);

export function caseOf({ run, point, fault }: Placement): Case {
  return {
    ...run,
    faults: [...run.faults, faultBefore(point, fault, run.faults.length + 1)],
    chaosMicros: run.chaosMicros + fault.durationMicros,
    limits: { ...run.limits, simMicros: run.limits.simMicros + fault.durationMicros },
  };
}
