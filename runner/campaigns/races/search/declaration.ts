/**
 * The entries of `bestEffort` that a finding offers: the fewest cells of one source with which its trial passes. An entry hides every later loss
 * there, so data that a later request acts on is never offered.
 */
import { type Change, changesBetween, growthOf } from '../../../../src/races/judge/changes.js';
import { Comparer } from '../../../../src/races/judge/comparer.js';
import { groupedBy, isWithin, unique } from '../../../../src/races/judge/paths.js';
import { isRejected } from '../../../../src/races/judge/statuses.js';
import { type Baseline, consultedBy, type Outcome } from '../../../../src/races/observation.js';
import { isCall, isKept, isRead } from '../../../../src/races/sources.js';
import { isInCondition, stampsIn } from '../../../../src/races/tolerances/attempts.js';
import { repetitionsOf } from '../../../../src/races/trial.js';
import type { Planning, TrialResult } from '../../../../src/races/trials/planned-trial.js';
import { sidesOf } from '../findings.js';
import type { Study } from '../study/study.js';
import { assessedBy } from './trial-runner.js';

/** A shorter string is no token. */
const TOKEN_LENGTH_MIN = 16;

type Known = Pick<Study, 'profiles' | 'habits' | 'actedOn'> & Pick<Planning, 'observe'>;

/** Whether a response or a call carries a token of the changed items, which a client may present later. */
function isHandedOut({ source, before, after }: Change, outcomes: readonly Outcome[], comparer: Comparer): boolean {
  const handed = JSON.stringify(
    outcomes.map(({ results, state }) => [results.map(({ body }) => body), state.flatMap(([own, value]) => (isCall(own) ? [value] : []))]),
  );
  const isToken = (leaf: Change['after'][number]): boolean =>
    typeof leaf.value === 'string' &&
    leaf.value.length >= TOKEN_LENGTH_MIN &&
    /^\*$|<random>/.test(comparer.shapeOf(leaf)) &&
    handed.includes(leaf.value);
  return isKept(source) && [...before, ...after].some(isToken);
}

/** A request may read a row for its other columns. It acts on a count there if a condition names it, or if repetitions lead to a rejection. */
async function isActedOn(change: Change, { profiles, habits, actedOn, observe }: Known): Promise<boolean> {
  const { source, path } = change;
  if (path !== source && isInCondition(change, profiles)) return true;
  if (!actedOn.includes(source)) return false;
  const isCountOrTime = growthOf(change) !== undefined || stampsIn([change]).length > 0;
  if (path === source || !isCountOrTime) return true;
  const readers = profiles.filter(({ cells, result }) => cells.includes(path) && consultedBy(result.messages).has(source));
  const repeated = await Promise.all(readers.map(({ name }) => observe(repetitionsOf(name, habits))));
  return repeated.some((observation) => observation?.results.some(isRejected) !== false);
}

export async function declarationFor(
  result: TrialResult,
  baselines: readonly Baseline[],
  comparer: Comparer,
  known: Known,
): Promise<readonly string[] | undefined> {
  const { objection } = result;
  if (objection === undefined || (objection.problem.level !== 'error' && objection.problem.isDeclarable !== true)) return undefined;
  const { rules } = comparer;
  const accepts = (paths: readonly string[]): boolean => {
    const declared = new Comparer({ ...rules, bestEffort: [...(rules.bestEffort ?? []), ...paths] });
    const rest = assessedBy(result, baselines, declared).objection?.problem;
    return rest?.level !== 'error' && rest !== objection.problem;
  };
  const fewest = (paths: readonly string[]): readonly string[] =>
    paths.reduce((kept, path) => {
      const others = kept.filter((one) => one !== path);
      return others.length > 0 && accepts(others) ? others : kept;
    }, paths);

  const changes = sidesOf(result, comparer).flatMap(({ own, serial }) => changesBetween(serial, own, comparer));
  const weightOf = ({ source, path }: Change): number => 2 * Number(known.actedOn.includes(source)) + Number(path !== source);
  const stored = changes.filter(({ source }) => !isRead(source)).sort((a, b) => weightOf(a) - weightOf(b));
  const outcomes = [objection.outcome, ...objection.expected.flatMap((baseline) => baseline.outcomes)];
  for (const some of groupedBy(stored, ({ source }) => source).values()) {
    // The widest path is dropped first.
    const all = unique(some.map(({ path }) => path)).toSorted((a, b) => a.length - b.length);
    if (!accepts(all)) continue;
    const paths = fewest(all);
    const covered = some.filter((change) => paths.some((path) => isWithin(change.path, path)));
    if (covered.some((change) => isHandedOut(change, outcomes, comparer))) continue;
    if (!(await Promise.all(covered.map((change) => isActedOn(change, known)))).includes(true)) return paths;
  }
  return undefined;
}
