/** What the simulator tells checks and reports about a fault that begins, so that none of them needs to know its id. */
import type { FaultEffect } from './fault-effects.js';
import type { Micros } from './ports.js';
import type { Capability } from './seams.js';
import type { TraceEvent } from './trace.js';

/** A part of the world that a fault can disturb. `processes` end, pause or slow down, and `timers` fire late or early. */
export type Disturbed = 'network' | 'disk' | 'database' | 'service' | 'sandbox' | 'processes' | 'timers' | 'wall-clock' | 'monotonic-clock';

/** The details of the event with which a fault begins. See the fields of `Fault`. */
export type FaultImpact = {
  readonly effects: readonly FaultEffect[];
  readonly disturbs: readonly Disturbed[];
  readonly lateTimersMicros?: Micros;
};

const DISTURBED_BY_NEED: Readonly<Partial<Record<Capability, readonly Disturbed[]>>> = {
  network: ['network'],
  connections: ['network'],
  disk: ['disk'],
  database: ['database'],
  postgres: ['database'],
  redis: ['database'],
  service: ['service'],
  aws: ['service'],
  sandbox: ['sandbox'],
  process: ['processes'],
  schedule: ['processes'],
  clock: ['wall-clock', 'monotonic-clock'],
};

/** Of a fault that does not say what it disturbs. */
const UNDECLARED: FaultImpact = { effects: [], disturbs: ['network', 'disk', 'database', 'service', 'sandbox', 'processes', 'timers'] };

export function impactOf(fault: Partial<FaultImpact> & { readonly needs?: readonly Capability[] }): FaultImpact {
  const { effects = [], needs = [], lateTimersMicros } = fault;
  const needed = [...new Set(needs.flatMap((need) => DISTURBED_BY_NEED[need] ?? []))];
  const disturbs = fault.disturbs ?? (needed.length > 0 ? needed : UNDECLARED.disturbs);
  return { effects, disturbs, ...(lateTimersMicros !== undefined && { lateTimersMicros }) };
}

/** @param begins the event with which a fault begins. Without details, the fault may have disturbed anything but clocks. */
export const impactIn = ({ details }: TraceEvent): FaultImpact => ({ ...UNDECLARED, ...details });
