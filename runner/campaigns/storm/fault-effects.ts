/**
 * Finds the faults that fired in a storm without any effect. Runs in which a fault fired are repeated with that fault disabled, until one
 * of them differs. If none does, the fault only seemed to be tested.
 */
import { choosesSteps } from '../../../faults/step-choosers.js';
import { z } from 'zod';
import type { Case } from '../../../src/core/run.js';
import { caseAt, type Plan } from './plan.js';
import type { CasePool } from '../../runs/case-pool.js';
import type { Catalogue } from '../../../src/core/catalogue.js';

/** Runs tried before a fault counts as without effect. Most faults change the first or second run, some only one run in twenty. */
export const RUNS_WITHOUT_FAULT_MAX = 100;

export const FAULT_EFFECT_SCHEMA = z.strictObject({
  id: z.string(),
  /** Runs that were repeated with the fault disabled. */
  tried: z.int().min(0),
  hadEffect: z.boolean(),
});

export type EffectCheck = Readonly<z.infer<typeof FAULT_EFFECT_SCHEMA>>;

/** A run in which a fault fired. */
export interface FiredRun {
  readonly position: number;
  readonly events: number;
}

/** A run of the storm with all its faults. */
interface CompleteRun {
  readonly run: Case;
  /** Undefined when the run hangs or ends its thread. */
  readonly trail: Int32Array | undefined;
}

/** The result does not depend on the number of workers. `firedAt`: for each fault, the first runs in which it fired. */
export async function potencies(
  plan: Plan,
  firedAt: ReadonlyMap<string, readonly FiredRun[]>,
  catalogue: Catalogue,
  pool: Pick<CasePool, 'trail'>,
): Promise<readonly EffectCheck[]> {
  const completeRuns = new Map<number, Promise<CompleteRun>>();
  const repeat = async (position: number): Promise<CompleteRun> => {
    const run = caseAt(plan, position, catalogue);
    return { run, trail: await pool.trail(run, {}) };
  };
  const completeRunAt = (position: number): Promise<CompleteRun> => {
    const complete = completeRuns.get(position) ?? repeat(position);
    completeRuns.set(position, complete);
    return complete;
  };
  const fewestRunsFirst = coverOrder(firedAt);
  return Promise.all(
    [...firedAt.keys()].sort().map(async (id) => {
      const runs = [...(firedAt.get(id) ?? [])].sort(fewestRunsFirst).slice(0, RUNS_WITHOUT_FAULT_MAX);
      for (const [nth, { position }] of runs.entries()) {
        const { run, trail } = await completeRunAt(position);
        const labels = run.faults.filter((fault) => fault.id === id).map(({ label }) => label);
        // The id disables the faults of this kind that the run places at steps.
        const disabled = run.faults.some(choosesSteps) ? [...labels, id] : labels;
        if (trail === undefined) continue;
        const other = await pool.trail(run, { disabled }, trail);
        if (other?.length !== trail.length || other.at(-1) !== trail.at(-1)) return { id, tried: nth + 1, hadEffect: true };
      }
      return { id, tried: runs.length, hadEffect: false };
    }),
  );
}

/**
 * Orders runs so that few of them cover all faults, because each must first be repeated with all its faults. This is the greedy solution of
 * weighted set cover, where a run costs its number of events.
 */
function coverOrder(firedAt: ReadonlyMap<string, readonly FiredRun[]>): (a: FiredRun, b: FiredRun) => number {
  const faultsOf = new Map<number, { readonly events: number; readonly ids: string[] }>();
  for (const [id, runs] of firedAt) {
    for (const { position, events } of runs) {
      const run = faultsOf.get(position) ?? { events, ids: [] };
      run.ids.push(id);
      faultsOf.set(position, run);
    }
  }
  const inOrder = [...faultsOf].sort(([a], [b]) => a - b);
  const ranks = new Map<number, number>();
  const left = new Set([...firedAt].filter(([, runs]) => runs.length > 0).map(([id]) => id));
  while (left.size > 0) {
    let best = { position: -1, worth: 0, ids: [] as readonly string[] };
    for (const [position, { events, ids }] of inOrder) {
      // A run that ended its thread has no events.
      const worth = ids.filter((id) => left.has(id)).length / Math.max(1, events);
      if (worth > best.worth) best = { position, worth, ids };
    }
    for (const id of best.ids) left.delete(id);
    ranks.set(best.position, ranks.size);
  }
  const rankOf = ({ position }: FiredRun): number => ranks.get(position) ?? ranks.size;
  return (a, b) => rankOf(a) - rankOf(b) || a.position - b.position;
}
