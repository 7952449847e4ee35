/** For a failure that needs no fault: finds the late joins and planned restarts that it needs instead. */
import { type AbsenceKind, absencesOf } from '../../../src/core/absence-kinds.js';
import type { Run } from '../../../src/core/run.js';
import { failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { Budgeted } from '../../runs/reruns.js';

/** One that the budget leaves untried counts as needed. */
export async function neededAbsences(run: Run, runs: Budgeted): Promise<readonly AbsenceKind[]> {
  const disabled = run.case.faults.map(({ label }) => label);
  const needed: AbsenceKind[] = [];
  for (const absence of absencesOf(run.case.workload).toReversed()) {
    const verdict = await runs.verdict({ disabled: [...disabled, absence] });
    if (verdict !== undefined && failsAlike(verdictOf(run), verdict)) disabled.push(absence);
    else needed.unshift(absence);
  }
  return needed;
}
