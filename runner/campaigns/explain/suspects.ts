/** The faults that may have caused a failure, and their names. */
import { hasFired } from '../../../reports/fault-starts.js';
import type { FaultEffect } from '../../../src/core/fault-effects.js';
import { impactIn } from '../../../src/core/fault-impact.js';
import type { FaultDraw, Run } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';

const STRIKES: ReadonlySet<string> = new Set(['kill', 'pause', 'stop']);
/** Faults that break connections, requests or processes cause more failures than those that only delay. */
const BREAKS: ReadonlySet<FaultEffect> = new Set(['connection-error', 'service-error', 'partition', 'shutdown', 'kill']);

const breaks = (begins: TraceEvent): boolean => impactIn(begins).effects.some((effect) => BREAKS.has(effect));

/** The faults that fired before the failure, the likeliest first. */
export function suspectsOf(run: Run, trace: readonly TraceEvent[]): readonly FaultDraw[] {
  const ranks = new Map<unknown, number>();
  const labelOf = (event: TraceEvent | undefined): unknown => (event?.body.type === 'fault' ? Reflect.get(event.body, 'label') : undefined);
  for (const event of trace) {
    const { body, index, cause } = event;
    if (labelOf(event) !== undefined && !ranks.has(labelOf(event))) ranks.set(labelOf(event), index + (breaks(event) ? trace.length : 0));
    if (STRIKES.has(body.type)) ranks.set(labelOf(trace[cause]), index + (body.type === 'pause' ? 1 : 2) * trace.length);
  }
  const rankOf = ({ label }: FaultDraw): number => ranks.get(label) ?? 0;
  return run.case.faults
    .filter(({ id, label }) => hasFired(run.faults, { fault: id, label }) && ranks.has(label))
    .sort((a, b) => rankOf(b) - rankOf(a));
}

export function nameOf({ id, params, before }: FaultDraw): string {
  const hosts =
    before?.host ??
    [params['nodes']]
      .flat()
      .filter((node) => typeof node === 'string')
      .join(', ');
  return hosts === '' ? id : `${id} on ${hosts}`;
}

export function namesOf(faults: readonly FaultDraw[]): readonly string[] {
  const names = faults.map(nameOf);
  const timesOf = (name: string): number => names.filter((other) => other === name).length;
  return [...new Set(names)].map((name) => (timesOf(name) === 1 ? name : `${name} (${timesOf(name)} times)`));
}
