/** Explains the failure of a simulation: which faults it needs, and where it parts from a passing run. */
import { explain } from '../../../reports/explain.js';
import type { Explanation, NeededFaults } from '../../../reports/explanation.js';
import type { Run } from '../../../src/core/run.js';
import type { Simulated } from '../../../src/sim/simulate-options.js';
import { nearestPass } from './nearest-pass.js';
import { neededAbsences } from './needed-absences.js';
import { type EnoughFaults, enoughFaults, namesOf, suspectsOf } from './needed-faults.js';
import { confirmedFaults } from './other-schedules.js';
import { type Budgeted, EXPLAINING_MS_MAX } from '../../runs/reruns.js';

type Recorded = Pick<Simulated, 'run' | 'trace'>;
type Findings = Pick<Explanation, 'neededFaults' | 'neededAbsences' | 'areAbsencesConfirmed' | 'failsWithoutFaults' | 'outOfBudget'>;

export async function explainByReruns({ run, trace }: Recorded, runs: Budgeted): Promise<Explanation> {
  const suspects = suspectsOf(run, trace);
  const enough = await enoughFaults(run, suspects, runs);
  const absences = await absencesIn(run, enough, runs);
  const passing = await nearestPass(
    run,
    trace,
    suspects.filter((fault) => enough?.kept.includes(fault) !== false),
    runs,
  );
  const lacksPass = passing === undefined || (passing.change === 'without faults' && suspects.length > 1);
  const needed = enough && (await neededOf(run, enough, suspects.length, runs));
  return {
    ...explain(run, trace, { needed: needed?.labels, passing }),
    ...absences,
    ...findingsOf(suspects.length, needed, runs, lacksPass),
  };
}

/** Only the faults, for a failure whose invariant or spec names its own events. */
export async function explainFaults({ run, trace }: Recorded, runs: Budgeted): Promise<Findings> {
  const suspects = suspectsOf(run, trace);
  const enough = await enoughFaults(run, suspects, runs);
  const absences = await absencesIn(run, enough, runs);
  const needed = enough && (await neededOf(run, enough, suspects.length, runs));
  return { ...absences, ...findingsOf(suspects.length, needed, runs, false) };
}

async function neededOf(run: Run, { kept, isSmallest }: EnoughFaults, suspects: number, runs: Budgeted): Promise<NeededFaults> {
  const confirmed = isSmallest ? await confirmedFaults(run, kept, runs.renewed()) : [];
  return {
    labels: kept.map(({ label }) => label),
    names: namesOf(kept),
    others: suspects - kept.length,
    isSmallest,
    confirmed: confirmed.map(({ label }) => label),
    confirmedNames: namesOf(confirmed),
  };
}

async function absencesIn(run: Run, enough: EnoughFaults | undefined, runs: Budgeted): Promise<Findings> {
  return enough?.kept.length === 0 ? neededAbsences(run, runs) : {};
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
