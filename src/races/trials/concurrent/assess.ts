/** Overlapping requests must have the outcome of a serial order. */
import type { Habits } from '../../habits.js';
import type { Judge } from '../../judge/judge.js';
import { isConflict, isRejected, statusOf } from '../../judge/statuses.js';
import type { Observation, Outcome } from '../../observation.js';
import { inTurn, type Sent, type Serial, type Trial } from '../../trial.js';
import type { Objection, Problem } from '../experiment.js';
import type { Baselines } from '../trial-kind.js';

const label = 'at the same time';
const ofResponses = { label, showsBodies: true } as const;

export const RACE_PROBLEMS = {
  state: { level: 'error', says: 'left a state that no serial order leaves', label },
  status: { level: 'error', says: 'got statuses that no serial order gets', ...ofResponses },
  noResponse: { level: 'error', says: 'got no response', ...ofResponses },
  body: { level: 'warning', says: 'got a body that fits no serial order', ...ofResponses },
  bodies: { level: 'warning', says: 'got bodies that each fit a serial order, but not the same one', isVague: true, ...ofResponses },
  rejected: { level: 'warning', says: 'failed without an effect, with a status that does not ask for a retry', ...ofResponses },
  dividedPipeline: {
    level: 'warning',
    says: 'left an outcome that no serial order has, though a pipeline this short is seldom divided',
    label,
  },
  recorded: { level: 'warning', says: 'got a rejection, and left data that no serial order writes', label },
} as const satisfies Record<string, Problem>;

const OF_FIT = { all: undefined, each: RACE_PROBLEMS.bodies, statuses: RACE_PROBLEMS.body } as const;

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

/** A rejected request counts as never sent, if it has left nothing behind. Returns the remaining problem of each way to see it so. */
function withoutRejections({ results, state }: Outcome, judge: Judge): readonly (Problem | undefined)[] {
  const choices = subsets(results.filter(isRejected)).slice(1);
  return choices.flatMap((rejected) => {
    const others = results.filter((one) => !rejected.includes(one));
    const fit = judge.fitOf({ results: others, state }, { hasAttempts: true });
    if (fit === 'none') return [];
    judge.excuses.push(
      ...rejected.map((one) => ({ what: `status ${statusOf(one)} of ${one.name}`, why: 'the rejected request has left nothing behind' })),
    );
    return [rejected.every(isConflict) ? OF_FIT[fit] : RACE_PROBLEMS.rejected];
  });
}

/** For an outcome that no serial order has, with or without its rejected requests. */
function ofMismatch({ results, state }: Outcome, judge: Judge): Pick<Objection, 'problem' | 'withoutRejected'> {
  if (results.some(({ status }) => status === 0)) return { problem: RACE_PROBLEMS.noResponse };
  if (judge.leaves(results, state)) return { problem: RACE_PROBLEMS.status };
  if (!results.some(isConflict) || judge.gets(results)) return { problem: RACE_PROBLEMS.state };

  // Serial runs never show this rejection, so they cannot show where the service records it.
  const accepted = results.filter((one) => !isConflict(one));
  const unwritten = judge.unwrittenIn(state);
  const fit = judge.fitOf({ results: accepted, state }, { hasAttempts: true, isLeftOut: (source) => unwritten.includes(source) });
  return { problem: fit === 'none' ? RACE_PROBLEMS.state : RACE_PROBLEMS.recorded, withoutRejected: judge.baselinesOf(accepted) };
}

export function assessRace(outcome: Observation, judge: Judge): Objection | undefined {
  // The hold has caused that failure, and the other request has not.
  if (outcome.hasTimedOut === true) return undefined;
  const expected = judge.baselinesOf(outcome.results);
  const fit = judge.fitOf(outcome);
  const problems = fit === 'none' ? withoutRejections(outcome, judge) : [OF_FIT[fit]];
  if (problems.includes(undefined)) return undefined;
  const [problem] = problems;
  return { outcome, expected, ...(problem === undefined ? ofMismatch(outcome, judge) : { problem }) };
}
