/** Finds a smallest set of the faults of a run with which it still fails, in few runs: the likeliest faults are tried first. */
import type { FaultDraw, Run } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { Budgeted } from '../../runs/reruns.js';

const STRIKES: ReadonlySet<string> = new Set(['kill', 'pause', 'stop']);
/** Faults that break connections or processes cause more failures than those that only delay. */
const BREAKS = /^(?:crash|process|postgres|service|connection)\/|reset|partition|isolate|lost|lose/;

/** The faults that fired before the failure, the likeliest first. */
export function suspectsOf(run: Run, trace: readonly TraceEvent[]): readonly FaultDraw[] {
  const fired = new Set(run.faults.filter((fault) => fault.fired > 0).map(({ id }) => id));
  const ranks = new Map<unknown, number>();
  const labelOf = (event: TraceEvent | undefined): unknown => (event?.body.type === 'fault' ? Reflect.get(event.body, 'label') : undefined);
  for (const event of trace) {
    const { body, index, cause } = event;
    if (labelOf(event) !== undefined && !ranks.has(labelOf(event)))
      ranks.set(labelOf(event), index + (BREAKS.test(String(Reflect.get(body, 'fault'))) ? trace.length : 0));
    if (STRIKES.has(body.type)) ranks.set(labelOf(trace[cause]), index + (body.type === 'pause' ? 1 : 2) * trace.length);
  }
  const rankOf = ({ label }: FaultDraw): number => ranks.get(label) ?? 0;
  return run.case.faults.filter(({ id, label }) => fired.has(id) && ranks.has(label)).sort((a, b) => rankOf(b) - rankOf(a));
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

/** The labels of the others. */
export const allBut = (kept: readonly FaultDraw[], run: Run): readonly string[] =>
  run.case.faults.filter((fault) => !kept.includes(fault)).map(({ label }) => label);

export interface EnoughFaults {
  /** In the order of the case. */
  readonly kept: readonly FaultDraw[];
  readonly isSmallest: boolean;
}

/** Undefined if the budget ran out before a fault could be left out. */
export async function enoughFaults(run: Run, suspects: readonly FaultDraw[], runs: Budgeted): Promise<EnoughFaults | undefined> {
  const failure = verdictOf(run);
  const failsWith = async (kept: readonly FaultDraw[]): Promise<boolean | undefined> => {
    const verdict = await runs.verdict({ disabled: allBut(kept, run) });
    return verdict && failsAlike(failure, verdict);
  };
  let kept = suspects;
  let isSmallest = true;
  for (let count = 0; count < suspects.length; count = Math.max(1, 2 * count)) {
    const fails = await failsWith(suspects.slice(0, count));
    if (fails === undefined) return undefined;
    if (!fails) continue;
    kept = suspects.slice(0, count);
    break;
  }
  // Halves first, then single faults, the least likely first.
  for (let size = Math.ceil(kept.length / 2); size >= 1 && isSmallest; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let end = kept.length; end > 0 && isSmallest; end -= size) {
      const fewer = kept.filter((_, nth) => nth < end - size || nth >= end);
      const fails = await failsWith(fewer);
      if (fails === true) kept = fewer;
      isSmallest = fails !== undefined;
    }
  }
  return { kept: run.case.faults.filter((fault) => kept.includes(fault)), isSmallest };
}

export function namesOf(faults: readonly FaultDraw[]): readonly string[] {
  const names = faults.map(nameOf);
  const timesOf = (name: string): number => names.filter((other) => other === name).length;
  return [...new Set(names)].map((name) => (timesOf(name) === 1 ? name : `${name} (${timesOf(name)} times)`));
}
