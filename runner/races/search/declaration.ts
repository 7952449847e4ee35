/**
 * The line that a finding offers, with which its trial passes. For `bestEffort` it has the fewest cells of one source. An entry hides every later loss
 * there, so data that a later request acts on is never offered.
 */
import { type Change, changesBetween, growthOf } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { groupedBy, isWithin, unique } from '../../../src/races/judge/paths.js';
import { isAccepted, isRejected, matchesBody } from '../../../src/races/judge/statuses.js';
import { type Baseline, consultedBy, type Outcome } from '../../../src/races/observation.js';
import { isCall, isKept, isRead } from '../../../src/races/sources.js';
import { isInCondition, stampsIn } from '../../../src/races/tolerances/attempts.js';
import { repetitionsOf } from '../../../src/races/trial.js';
import type { Objection, Planning, TrialResult } from '../../../src/races/trials/planned-trial.js';
import { type Declaration, sidesOf } from '../findings.js';
import type { Study } from '../study/study.js';
import { assessedBy } from './trial-runner.js';
import { isFields } from '../../../src/races/trials/concurrent/json-body.js';
import type { JsonValue } from '../../../src/simulation-api/sim.js';

/** A shorter string is no token. */
const TOKEN_LENGTH_MIN = 16;
/** Each takes a comparison with all serial runs. */
const PATTERNS_MAX = 8;

type Known = Pick<Study, 'profiles' | 'habits' | 'actedOn' | 'survey'> & Pick<Planning, 'observe'>;

const isError = (objection: Objection | undefined): boolean => objection?.problem.level === 'error' || objection?.isRaised === true;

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

async function bestEffortFor(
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
    const rest = assessedBy(result, baselines, declared).objection;
    return !isError(rest) && rest?.problem !== objection.problem;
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

/** Patterns for what a body has and the usual one has not: another flag or phrase, or a further field. */
function patternsOf(body: JsonValue, usual: JsonValue | undefined): readonly JsonValue[] {
  if (typeof body === 'boolean') return body === usual ? [] : [body];
  if (!matchesBody(usual, '*')) return ['*'];
  if (!isFields(body) || !isFields(usual)) return typeof body === 'string' && body !== usual && !/\d/.test(body) ? [body] : [];
  return Object.entries(body).flatMap(([name, field]) => patternsOf(field, usual[name]).map((inner) => ({ [name]: inner })));
}

function rejectionFor(result: TrialResult, baselines: readonly Baseline[], comparer: Comparer, { profiles }: Known): JsonValue | undefined {
  const { observation, planned } = result;
  const patterns = observation?.results
    .filter(isAccepted)
    .flatMap(({ name, body }) => patternsOf(body, planned.profiles.find((one) => one.name === name)?.result.body));
  // A declaration holds for all routes.
  const fitting = patterns?.filter((pattern) => pattern !== '*' && !profiles.some((one) => matchesBody(one.result.body, pattern)));
  return fitting?.slice(0, PATTERNS_MAX).find((pattern) => {
    const declared = <One extends Outcome>(one: One): One => ({
      ...one,
      results: one.results.map((own) => (matchesBody(own.body, pattern) ? { ...own, failsInBody: true } : own)),
    });
    const serials = baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.map(declared) }));
    return !isError(assessedBy({ ...result, observation: observation && declared(observation) }, serials, comparer).objection);
  });
}

export async function declarationFor(
  result: TrialResult,
  baselines: readonly Baseline[],
  comparer: Comparer,
  known: Known,
): Promise<Declaration | undefined> {
  const { rules } = comparer;
  const isOpen = isError(result.objection);
  const rejection = isOpen ? rejectionFor(result, baselines, comparer, known) : undefined;
  if (rejection !== undefined) return { rejections: [rejection] };
  const ofData = await bestEffortFor(result, baselines, comparer, known);
  if (ofData !== undefined || !isOpen) return ofData && { bestEffort: ofData };

  const routes = result.planned.profiles.map(({ route, operation }) =>
    known.survey.requests.filter((one) => one.route === route && one.operation === operation).map(({ name }) => name),
  );
  for (const looseResponses of [...routes, unique(routes.flat())]) {
    const loose = new Comparer({ ...rules, looseResponses: [...(rules.looseResponses ?? []), ...looseResponses] });
    if (!isError(assessedBy(result, baselines, loose).objection)) return { looseResponses };
    const bestEffort = await bestEffortFor(result, baselines, loose, known);
    if (bestEffort !== undefined) return { bestEffort, looseResponses };
  }
  return undefined;
}
