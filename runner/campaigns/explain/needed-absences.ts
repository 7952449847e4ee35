/** For a failure that needs no fault: finds the late joins and planned restarts that it needs instead. */
import type { Explanation } from '../../../reports/explanation.js';
import { type AbsenceKind, absencesOf } from '../../../src/core/absence-kinds.js';
import type { Run } from '../../../src/core/run.js';
import { failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { Budgeted } from '../../runs/reruns.js';
import { othersNeed } from './other-schedules.js';

/** One that the budget leaves untried stays, and is not confirmed. */
export async function neededAbsences(run: Run, runs: Budgeted): Promise<Pick<Explanation, 'neededAbsences' | 'areAbsencesConfirmed'>> {
  const others = run.case.faults.map(({ label }) => label);
  const needed: AbsenceKind[] = [];
  for (const absence of absencesOf(run.case.workload).toReversed()) {
    const verdict = await runs.verdict({ disabled: [...others, absence] });
    if (verdict !== undefined && failsAlike(verdictOf(run), verdict)) others.push(absence);
    else needed.unshift(absence);
  }
  if (needed.length === 0) return {};
  const confirming = runs.renewed();
  let areAbsencesConfirmed = true;
  for (const absence of needed) areAbsencesConfirmed &&= await othersNeed(absence, { run, others, afterMicros: 0 }, confirming);
  return { neededAbsences: needed, areAbsencesConfirmed };
}
