/** Explains the failure of a simulation: which faults it needs, and where it parts from a passing run. */
import { explain } from '../../../reports/explain.js';
import type { Explanation, NeededFaults } from '../../../reports/explanation.js';
import type { Run } from '../../../src/core/run.js';
import type { Simulated } from '../../../src/sim/simulate-options.js';
import { nearestPass } from './nearest-pass.js';
import { neededAbsences } from './needed-absences.js';
import { neededFaults, suspectsOf } from './needed-faults.js';
import { type Budgeted, EXPLAINING_MS_MAX } from '../../runs/reruns.js';

type Findings = Pick<Explanation, 'neededFaults' | 'neededAbsences' | 'failsWithoutFaults' | 'outOfBudget'>;

export async function explainByReruns({ run, trace }: Pick<Simulated, 'run' | 'trace'>, runs: Budgeted): Promise<Explanation> {
  const suspects = suspectsOf(run, trace);
  const needed = await neededFaults(run, suspects, runs);
  const absences = await absencesIn(run, needed, runs);
  const passing = await nearestPass(
    run,
    trace,
    suspects.filter(({ label }) => needed?.labels.includes(label) !== false),
    runs,
  );
  const lacksPass = passing === undefined || (passing.change === 'without faults' && suspects.length > 1);
  return {
    ...explain(run, trace, { needed: needed?.labels, passing }),
    ...absences,
    ...findingsOf(suspects.length, needed, runs, lacksPass),
  };
}

/** Only the faults, for a failure whose invariant or spec names its own events. */
export async function explainFaults({ run, trace }: Pick<Simulated, 'run' | 'trace'>, runs: Budgeted): Promise<Findings> {
  const suspects = suspectsOf(run, trace);
  const needed = await neededFaults(run, suspects, runs);
  return { ...(await absencesIn(run, needed, runs)), ...findingsOf(suspects.length, needed, runs, false) };
}

async function absencesIn(run: Run, needed: NeededFaults | undefined, runs: Budgeted): Promise<Findings> {
  const absences = needed?.labels.length === 0 ? await neededAbsences(run, runs) : [];
  return absences.length === 0 ? {} : { neededAbsences: absences };
}

function findingsOf(suspects: number, needed: NeededFaults | undefined, runs: Budgeted, lacksPass: boolean): Findings {
  const undone = [
    ...(needed?.isSmallest === true ? [] : ['the smallest set of faults']),
    ...(lacksPass ? ['the nearest passing run'] : []),
  ];
  const missing = `before finding ${undone.join(' and ')}`;
  const outOfBudget =
    runs.ranOutOf === 'time'
      ? `The ${EXPLAINING_MS_MAX / 1_000} s of CPU time for explaining ran out ${missing}. A faster machine may find more, and a smaller case needs less.`
      : `The budget of reruns for explaining ran out ${missing}. A smaller case needs less.`;
  return {
    ...(needed === undefined || suspects === 0 ? {} : { neededFaults: needed, failsWithoutFaults: needed.labels.length === 0 }),
    ...(runs.ranOutOf !== undefined && undone.length > 0 ? { outOfBudget } : {}),
  };
}
