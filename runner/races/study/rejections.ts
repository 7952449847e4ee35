/** Looks for runs in which a request does no work. What it still writes then records the attempt. */
import { exactChanges } from '../../../src/races/judge/changes.js';
import type { Comparer } from '../../../src/races/judge/comparer.js';
import { isRejected } from '../../../src/races/judge/statuses.js';
import { type Result, writeCountOf } from '../../../src/races/observation.js';
import type { WithoutWork } from '../../../src/races/tolerances/attempts.js';
import { REPEATS_MAX, repetitionsOf, type Serial, serialOf } from '../../../src/races/trial.js';
import type { Studying } from './studying.js';

/** A rate limit often allows 100 requests. Those with many messages are repeated less often. */
const REPEATS_FOR_EVIDENCE = 120;
const MESSAGES_MAX = 1_000;
const OF_INVALID_REQUESTS: readonly number[] = [400, 401, 403, 415, 422];

const declines = (first: Result, again: Result): boolean => isRejected(again) || writeCountOf(again) < writeCountOf(first);

/** Whether an interruption can fall between two of its effects. Otherwise it needs no excuse. */
export const hasSeveralCommits = ({ messages }: Result): boolean => messages.filter(({ commits }) => commits).length > 1;

async function lastOf(studying: Studying, trial: Serial, cause: WithoutWork['cause'], comparer: Comparer): Promise<readonly WithoutWork[]> {
  const { observation } = await studying.run({ ...trial, readsBeforeLast: true });
  const result = observation?.results.at(-1);
  if (observation?.previous === undefined || result === undefined) return [];
  // In another run, a job or the first use of the process may have added an effect.
  if (!declines(observation.results[0] as Result, result)) return [];
  return [{ cause, result, changes: exactChanges(observation.previous, observation.state, comparer) }];
}

async function atLimit(studying: Studying, { name, messages }: Result, comparer: Comparer): Promise<readonly WithoutWork[]> {
  const repeats = messages.length * REPEATS_FOR_EVIDENCE <= MESSAGES_MAX ? REPEATS_FOR_EVIDENCE : REPEATS_MAX;
  const trial = repetitionsOf(name, studying.habits, repeats);
  const { results = [] } = (await studying.run(trial)).observation ?? {};
  if (!results.some(isRejected)) return [];
  const found = await lastOf(studying, { ...trial, sent: trial.sent.slice(0, results.length) }, 'limit', comparer);
  return found.filter(({ result }) => isRejected(result) && result.status < 500);
}

async function spoiled(studying: Studying, { name }: Result, comparer: Comparer): Promise<readonly WithoutWork[]> {
  const found = await lastOf(studying, { ...serialOf([]), sent: [{ name }, { name, isSpoiled: true }] }, 'spoiled', comparer);
  return found.filter(({ result }) => OF_INVALID_REQUESTS.includes(result.status));
}

/** @param again the second of two in turn */
export async function runsWithoutWork(
  studying: Studying,
  first: Result,
  again: Result,
  comparer: Comparer,
): Promise<readonly WithoutWork[]> {
  const hasRest = declines(first, again) && writeCountOf(again) > 0;
  const repeated = hasRest ? await lastOf(studying, serialOf([first.name, first.name]), 'repeated', comparer) : [];
  if (isRejected(again) || writeCountOf(again) === 0 || !hasSeveralCommits(first)) return repeated;
  const limited = await atLimit(studying, first, comparer);
  return [...repeated, ...(limited.length > 0 ? limited : await spoiled(studying, first, comparer))];
}
