/**
 * Suppose two DELETEs both find an item, remove it, and respond with 204. In turn, the second gets 404. But each client wanted the item gone, and
 * it is. So that outcome is only a warning.
 */
import { Judge } from '../../judge/judge.js';
import { isAccepted, statusOf } from '../../judge/statuses.js';
import type { Outcome } from '../../observation.js';

/** Whether a serial run with this state differs only in rejecting one of these requests, which have all succeeded here. */
export function isOnlyEndedTwice({ results, state }: Outcome, ending: readonly string[], judge: Judge): boolean {
  const othersIn = (all: Outcome['results']): string =>
    String(all.flatMap((one) => (ending.includes(one.name) ? [] : `${one.name} ${statusOf(one)}`)).sort());
  const hasSameRest = (serial: Outcome): boolean => othersIn(serial.results) === othersIn(results);
  const alike = judge.baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.filter(hasSameRest) }));
  const haveSucceeded = results.every((one) => !ending.includes(one.name) || isAccepted(one));
  return haveSucceeded && new Judge(judge.comparer, alike).findMatch(results, state) !== undefined;
}
