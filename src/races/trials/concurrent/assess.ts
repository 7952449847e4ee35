/** Overlapping requests must have the outcome of a serial order. */
import type { Habits } from '../../habits.js';
import { Judge, type Match } from '../../judge/judge.js';
import { isAccepted, isConflict, isRejected, statusOf } from '../../judge/statuses.js';
import type { Observation, Outcome, Result } from '../../observation.js';
import { inTurn, type Sent, type Serial, type Trial } from '../../trial.js';
import type { Assessment, Objection, Problem } from '../planned-trial.js';
import type { Baselines } from '../trial-kind.js';
import { describedName } from '../../derived-requests.js';

const label = 'at the same time';
const ofResponses = { label, showsBodies: true } as const;

export const RACE_PROBLEMS = {
  state: { level: 'error', id: 'state', says: 'left a state that no serial order leaves', label },
  status: { level: 'error', id: 'status', says: 'got statuses that no serial order gets', ...ofResponses },
  deletedTwice: { level: 'warning', id: 'status', says: 'got statuses that no serial order gets', ...ofResponses },
  noResponse: { level: 'error', id: 'no-response', says: 'got no response', ...ofResponses },
  body: { level: 'warning', id: 'body', says: 'got a body that fits no serial order', ...ofResponses },
  bodies: {
    level: 'warning',
    id: 'bodies',
    says: 'got bodies that each fit a serial order, but not the same one',
    isVague: true,
    ...ofResponses,
  },
  rejected: {
    level: 'warning',
    id: 'rejected',
    says: 'failed without an effect, with a status that does not ask for a retry',
    ...ofResponses,
  },
  dividedPipeline: {
    level: 'warning',
    id: 'divided-pipeline',
    says: 'left an outcome that no serial order has, though a pipeline this short is seldom divided',
    label,
  },
  recorded: { level: 'warning', id: 'recorded', says: 'got a rejection, and left data that no serial order writes', label },
} as const satisfies Record<string, Problem>;

const OF_BODIES = { all: undefined, each: RACE_PROBLEMS.bodies, none: RACE_PROBLEMS.body } as const;

function orders<T>(items: readonly T[]): readonly (readonly T[])[] {
  if (items.length <= 1) return [items];
  return items.flatMap((first, at) => orders(items.toSpliced(at, 1)).map((rest) => [first, ...rest]));
}

/** The empty one comes first. */
const subsets = <T>(items: readonly T[]): readonly (readonly T[])[] =>
  Array.from({ length: 2 ** items.length }, (_, mask) => items.filter((_item, at) => (mask >> at) % 2 === 1));

export function serialOrders({ before, sent, instances }: Trial, { allowsPrompt }: Habits): Baselines {
  const onTheirInstances = (order: readonly Sent[]): Serial => ({
    ...inTurn(order, before),
    instances,
    sent: order.map(({ name, isSecond }) => ({ name, ...(isSecond && { isSecond }) })),
  });
  // Two tokens of the same second are equal.
  const prompt = allowsPrompt ? orders(sent).map((order): Serial => ({ ...onTheirInstances(order), isPrompt: true })) : [];
  return {
    // The held request usually ends last.
    usual: [sent.toReversed(), ...orders(sent)].map((order) => inTurn(order, before)),
    others: [...prompt, ...subsets(sent).flatMap(orders).map(onTheirInstances)],
  };
}

/** One way in which an outcome is that of a serial run, and what is still wrong with its responses. */
interface Explanation extends Match {
  readonly problem: Problem | undefined;
}

/** A rejected request counts as never sent, if it has left nothing behind. */
function withoutRejections({ results, state }: Outcome, judge: Judge): readonly Explanation[] {
  const choices = subsets(results.filter(isRejected)).slice(1);
  return choices.flatMap((rejected) => {
    const others = results.filter((one) => !rejected.includes(one));
    const match = judge.findResponseMatch({ results: others, state }, { hasAttempts: true });
    if (match === undefined) return [];
    const why = 'the rejected request has left nothing behind';
    const excuses = [...match.excuses, ...rejected.map((one) => ({ what: `status ${statusOf(one)} of ${one.name}`, why }))];
    return [{ problem: rejected.every(isConflict) ? OF_BODIES[match.bodies] : RACE_PROBLEMS.rejected, excuses }];
  });
}

/** For an outcome that no serial order has, with or without its rejected requests. */
function ofMismatch(outcome: Outcome, judge: Judge): Assessment {
  const { results, state } = outcome;
  const compared = { outcome, expected: judge.baselinesOf(results) };
  if (results.some(({ status }) => status === 0)) return { objection: { ...compared, problem: RACE_PROBLEMS.noResponse }, excuses: [] };
  const sameState = judge.findMatch(results, state);
  if (sameState !== undefined) return { ...sameState, objection: { ...compared, problem: RACE_PROBLEMS.status } };
  if (!results.some(isConflict) || judge.hasStatuses(results))
    return { objection: { ...compared, problem: RACE_PROBLEMS.state }, excuses: [] };

  // Serial runs never show this rejection, so they cannot show where the service records it.
  const accepted = results.filter((one) => !isConflict(one));
  const unwritten = judge.unwrittenIn(state);
  const match = judge.findResponseMatch(
    { results: accepted, state },
    { hasAttempts: true, isLeftOut: (source) => unwritten.includes(source) },
  );
  const problem = match === undefined ? RACE_PROBLEMS.state : RACE_PROBLEMS.recorded;
  return { objection: { ...compared, problem, withoutRejected: judge.baselinesOf(accepted) }, excuses: match?.excuses ?? [] };
}

function assessExactly(outcome: Outcome, judge: Judge): Assessment {
  const match = judge.findResponseMatch(outcome);
  const explanations = match === undefined ? withoutRejections(outcome, judge) : [{ ...match, problem: OF_BODIES[match.bodies] }];
  if (explanations.length === 0) return ofMismatch(outcome, judge);
  const { problem } = explanations.find((one) => one.problem === undefined) ?? explanations[0] ?? {};
  const excuses = explanations.flatMap((one) => one.excuses);
  return { objection: problem && { outcome, expected: judge.baselinesOf(outcome.results), problem }, excuses };
}

/** Assesses it as if these requests always had one response. A rejection that no serial run gives them still counts. */
function assessLoosely(outcome: Outcome, judge: Judge, names: readonly string[]): Assessment {
  const serial = judge.baselines.flatMap(({ outcomes }) => outcomes.flatMap(({ results }) => results));
  const isUsual = (one: Result): boolean =>
    isAccepted(one) || serial.some((other) => other.name === one.name && statusOf(other) === statusOf(one));
  const blank = (one: Result): Result =>
    names.includes(one.name) && isUsual(one) ? { ...one, status: 200, body: null, failsInBody: false } : one;
  const blanked = (one: Outcome): Outcome => ({ ...one, results: one.results.map(blank) });
  const baselines = judge.baselines.map((baseline) => ({ ...baseline, outcomes: baseline.outcomes.map(blanked) }));
  return assessExactly(blanked(outcome), new Judge(judge.comparer, baselines));
}

export const isOfBodies = (objection: Objection | undefined): boolean =>
  objection?.problem === RACE_PROBLEMS.body || objection?.problem === RACE_PROBLEMS.bodies;

/** @param deleting the requests that may all report success, since HTTP's DELETE is idempotent */
export function assessRace(outcome: Observation, judge: Judge, deleting: readonly string[] = []): Assessment {
  // The hold has caused that failure, and the other request has not.
  if (outcome.hasTimedOut === true) return { excuses: [] };
  const { objection, excuses } = assessExactly(outcome, judge);
  if (objection === undefined || (objection.problem !== RACE_PROBLEMS.status && !isOfBodies(objection))) return { objection, excuses };

  const { looseResponses = [] } = judge.comparer.rules;
  const loose = outcome.results.map(({ name }) => name).filter((name) => looseResponses.includes(describedName(name)));
  const fitsWithout = (names: readonly string[]): boolean =>
    names.length > 0 && assessLoosely(outcome, judge, names).objection === undefined;
  if (fitsWithout(loose)) {
    const why = "it is declared in 'looseResponses'";
    return { excuses: [...excuses, ...loose.map((name) => ({ what: `the response to ${describedName(name)}`, why }))] };
  }
  const isRaised = isOfBodies(objection) && !fitsWithout([...loose, ...deleting]);
  return { objection: { ...objection, ...(isRaised && { isRaised }) }, excuses };
}
