/**
 * Leaving a fault out also changes the schedule, so one pass without it proves nothing. A failure needs a fault only if other schedules, from its
 * first effect on, fail with it and do not fail without it.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { FaultDraw, Run } from '../../../src/core/run.js';
import { failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { Budgeted } from '../../runs/reruns.js';
import { allBut } from './needed-faults.js';

/** With these, a fault that only shifts the timing is confirmed less than once in ten, however likely the failure is. */
const SCHEDULES_WITH = 5;
const FAILURES_MIN = 2;
const SCHEDULES_WITHOUT = 4;

/** @param kept the run fails with only these faults. One that the budget leaves untried is not confirmed. */
export async function confirmedFaults(run: Run, kept: readonly FaultDraw[], runs: Budgeted): Promise<readonly FaultDraw[]> {
  const others = allBut(kept, run);
  const firedAt = kept.length === 0 ? undefined : await runs.firedAt({ disabled: others });
  if (firedAt === undefined) return [];
  const momentOf = ({ label }: FaultDraw): Micros => firedAt[label] ?? 0;
  const confirmed: FaultDraw[] = [];
  // The earlier schedules differ, the less often the failure recurs. So the first fault that is not confirmed ends the search.
  for (const fault of kept.toSorted((a, b) => momentOf(b) - momentOf(a))) {
    if (!(await othersNeed(fault.label, { run, others, afterMicros: momentOf(fault) }, runs))) break;
    confirmed.push(fault);
  }
  return kept.filter((fault) => confirmed.includes(fault));
}

interface Schedules {
  readonly run: Run;
  /** What all of them leave out. */
  readonly others: readonly string[];
  readonly afterMicros: Micros;
}

/** @param part what `Variation.disabled` takes */
export async function othersNeed(part: string, { run, others, afterMicros }: Schedules, runs: Budgeted): Promise<boolean> {
  const fails = async (disabled: readonly string[], nth: number): Promise<boolean | undefined> => {
    const verdict = await runs.verdict({ disabled, redraw: { afterMicros, nth } }, 1);
    return verdict && failsAlike(verdictOf(run), verdict);
  };
  return (await recurs((nth) => fails(others, nth))) && isAbsent((nth) => fails([...others, part], nth));
}

/** Undefined if the budget does not cover the run. */
type Fails = (schedule: number) => Promise<boolean | undefined>;

async function recurs(fails: Fails): Promise<boolean> {
  let missing = FAILURES_MIN;
  for (let nth = 0; missing > 0 && nth + missing <= SCHEDULES_WITH; nth++) if ((await fails(nth)) === true) missing--;
  return missing === 0;
}

async function isAbsent(fails: Fails): Promise<boolean> {
  for (let nth = 0; nth < SCHEDULES_WITHOUT; nth++) if ((await fails(nth)) !== false) return false;
  return true;
}
