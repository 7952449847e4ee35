/** Runs the nearby cases of a simulation until one fails as the saved one did. It is bounded by work, so every machine gives the same report. */
import { counted } from '../../../reports/text.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Case } from '../../../src/core/run.js';
import type { StepAddress } from '../../../src/core/steps.js';
import { canonical } from '../../../src/core/trace.js';
import type { CaseFile, DrawableScenario } from '../../cases/case.js';
import { find } from '../../cases/catalogue.js';
import { failsAlike } from '../../runs/case-verdict.js';
import { WORK_PER_SECOND, WORK_PER_STATEMENT, WorkBudget } from '../../runs/work.js';
import type { Observed, Trial } from '../crash-points/crash-points.js';
import { freshCases } from './fresh-cases.js';
import { type Aims, nearbyCases, nearestSteps } from './nearby-cases.js';
import type { Recheck } from './recheck.js';
import type { Rerun } from '../../runs/reruns.js';

const RUNS_MAX = 200;
/** Even of a system whose runs use up the budget. */
const RUNS_MIN = 8;
const WORK = 8 * WORK_PER_SECOND;
const FRESH_WORK = 2 * WORK_PER_SECOND;

/** Where the cases run: `replay` has threads, and a test has only its own. */
export interface NearbyRunner extends Pick<Catalogue, 'faults'> {
  readonly scenario: DrawableScenario;
  /** A run that is `limited` ends the search. */
  rerun(run: Case): Promise<Rerun>;
  stepsOf(trial: Trial): Promise<Observed['steps']>;
}

/** The steps that the host of each aimed fault takes today, after the aimed faults before it. */
async function aimsOf(run: Case, runner: NearbyRunner): Promise<Aims> {
  const aims = new Map<string, readonly StepAddress[]>();
  const earlier: Case['faults'][number][] = [];
  for (const fault of run.faults) {
    if (fault.before === undefined) continue;
    const trial = { run: { ...run, faults: earlier }, servers: [fault.before.host], downMax: Number.POSITIVE_INFINITY, listsSteps: true };
    const seen = await runner.stepsOf(trial);
    const steps = seen.flatMap(({ host, step, occurrences }) => occurrences.map((occurrence) => ({ host, step, occurrence })));
    const nearest = nearestSteps(fault.before, steps);
    aims.set(fault.label, nearest);
    earlier.push({ ...fault, before: nearest[0] ?? fault.before });
  }
  return aims;
}

/** The faults of a case may all begin after its failure. */
const hadFaults = ({ case: { faults }, log }: CaseFile): boolean =>
  faults.length > 0 && (log?.some((line) => line.includes('"type":"fault"')) ?? true);

const hasValidFaults = (run: Case, { faults }: NearbyRunner): boolean =>
  run.faults.every(({ id, params }) => find('fault', faults, id).check(params) === undefined);

function variedIn({ faults }: Case): string {
  const times = faults.some(({ before }) => before === undefined) ? [', shifted faults'] : [];
  const steps = faults.some(({ before }) => before !== undefined) ? [', faults at other steps'] : [];
  return `other seeds${[...times, ...steps].join('')} and other orders of events`;
}

const outOfTime = (recheck: Recheck): Recheck => ({ ...recheck, tried: `${recheck.tried}; then the time ran out` });

/** Only the saved failure counts here, since new work may meet any other bug. */
async function withFreshSeeds(nearby: Recheck, file: CaseFile, runner: NearbyRunner): Promise<Recheck> {
  const budget = new WorkBudget(FRESH_WORK);
  let result = nearby;
  let seeds = 0;
  for (const fresh of freshCases(file.case, runner.scenario, runner.faults)) {
    if (budget.isSpent) break;
    const { verdict, limited } = await runner.rerun(fresh);
    if (limited !== undefined) return outOfTime(result);
    budget.spend(verdict.work);
    result = { ...nearby, tried: `${nearby.tried}; then ${counted(++seeds, 'new seed')} without other faults` };
    if (failsAlike(file.expected, verdict)) return { ...result, failing: fresh };
  }
  return result;
}

export async function searchNearby(file: CaseFile, runner: NearbyRunner): Promise<Recheck> {
  const budget = new WorkBudget(WORK);
  const needsFault = hadFaults(file);
  const known = new Set([canonical(file.case)]);
  const others = new Set<string>();
  /** An edited assertion, or an invariant that trips first, makes the same bug look like another. */
  let otherFailing: Case | undefined;
  let runs = 0;
  const result = (): Recheck => ({
    tried: `${counted(runs, 'nearby schedule')}, with ${variedIn(file.case)}`,
    runs,
    otherFailures: [...others],
  });

  for (const nearby of nearbyCases(file.case, await aimsOf(file.case, runner))) {
    if (known.size > RUNS_MAX || (budget.isSpent && known.size > RUNS_MIN)) break;
    const key = canonical(nearby);
    if (known.has(key) || !hasValidFaults(nearby, runner)) continue;
    known.add(key);
    const rerun = await runner.rerun(nearby);
    if (rerun.limited !== undefined)
      return { ...outOfTime(result()), isTooShort: runs < RUNS_MIN, ...(otherFailing && { failing: otherFailing }) };
    // With fewer schedules, a bug would pass as fixed more often. So a system with a database gets more time.
    budget.spend(rerun.verdict.work && rerun.verdict.work - WORK_PER_STATEMENT * (rerun.statements ?? 0));
    const { verdict } = rerun;
    const isAlike = failsAlike(file.expected, verdict);
    if (isAlike || !needsFault || rerun.hasFired === true) runs++;
    if (isAlike) return { ...result(), failing: nearby };
    if (verdict.verdict !== 'pass') others.add(verdict.signature);
    if (verdict.verdict !== 'pass' && verdict.verdict !== 'unknown') otherFailing ??= nearby;
  }
  if (otherFailing !== undefined) return { ...result(), failing: otherFailing };
  if (runs > 0) return withFreshSeeds(result(), file, runner);
  const ids = [...new Set(file.case.faults.map(({ id }) => id))].join(', ');
  return { ...result(), tried: `none of its faults (${ids}) fires any more, in ${counted(known.size - 1, 'nearby schedule')} either` };
}
