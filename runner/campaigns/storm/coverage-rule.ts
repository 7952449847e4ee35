/** Decides whether a storm fails because of what its runs did not cover. */
import type { StormReport } from '../../../reports/storm-report.js';
import type { Catalogue, UsualCoverage } from '../../../src/core/catalogue.js';
import type { Plan } from './plan.js';

/** With fewer seeds, a rare fault or coverage goal may be missed by chance. */
const DECIDING_SEEDS_MIN = 1_000;
/** For each goal and fault. There are some hundreds, so about one in a million storms of a correct program fails. */
const CHANCE_MAX = 1e-8;

const GAPS = 'faults that never fire or have no effect, and coverage goals never reached,';

/** What the runs of a storm did. */
export interface Covered {
  /** By scenario. */
  readonly runs: readonly number[];
  readonly reached: ReadonlySet<string>;
  readonly fired: ReadonlySet<string>;
}

type Parts = Pick<Catalogue, 'scenarios' | 'usualCoverage'>;

export function coverageRule(plan: Plan, catalogue: Parts, covered: Covered): StormReport['coverage'] {
  const { profile, bug, scenarios, mix, ownFaults, guided = 0 } = plan;
  const notFailing = (why: string): StormReport['coverage'] => ({ decides: false, rule: `${GAPS} do not fail this storm: ${why}` });
  if (profile !== 'swarm' && ownFaults !== true)
    return notFailing(`its profile is ${profile}, and only profile swarm must cover everything`);
  if (bug !== null) return notFailing('runs with a known bug may end early');
  const runs = mix === undefined ? Math.min(...covered.runs) : covered.runs.reduce((sum, one) => sum + one, 0);
  const seeds = Math.ceil((runs * (100 - guided)) / 100);
  if (seeds < DECIDING_SEEDS_MIN) {
    const where = mix === undefined ? ' in a scenario' : '';
    return notFailing(`it has ${seeds} ${seeds === 1 ? 'seed' : 'seeds'}${where}, and the rule begins at ${DECIDING_SEEDS_MIN}`);
  }
  if (mix !== undefined) {
    if (catalogue.usualCoverage === undefined) return notFailing('another version of kelpie-dst began it');
    return {
      decides: true,
      unexplained: unexplainedGaps(seeds, covered, catalogue.usualCoverage),
      rule: 'a coverage goal never reached or a fault that never fires fails this storm only if it is too common for chance to explain that',
    };
  }
  const isChosen = catalogue.scenarios.some(({ id, faults }) => scenarios.includes(id) && Array.isArray(faults));
  if (ownFaults === true && !isChosen) {
    return {
      decides: true,
      goalsOnly: true,
      rule: `coverage goals never reached fail a storm from ${DECIDING_SEEDS_MIN} seeds in each scenario on; so do faults that the simulation names`,
    };
  }
  return { decides: true, rule: `${GAPS} fail a storm from ${DECIDING_SEEDS_MIN} seeds in each scenario on` };
}

/**
 * Suppose that 50 of 2000 measured runs reached a goal, and none of these 1000. If all were equally likely to reach it, each of the 50 was among
 * the measured runs with a chance of 2/3, and all of them with at most (2/3)^50. This is Fisher's exact test, so it allows for the luck of the measurement too.
 */
function unexplainedGaps(
  seeds: number,
  { reached, fired }: Covered,
  usual: UsualCoverage,
): NonNullable<StormReport['coverage']['unexplained']> {
  const isCommon = (runs: number): boolean => (usual.runs / (usual.runs + seeds)) ** runs <= CHANCE_MAX;
  const missing = (counts: Readonly<Record<string, number>>, seen: ReadonlySet<string>): readonly string[] =>
    Object.entries(counts).flatMap(([name, runs]) => (isCommon(runs) && !seen.has(name) ? [name] : []));
  return { goals: missing(usual.goals, reached), faults: missing(usual.faults, fired) };
}
